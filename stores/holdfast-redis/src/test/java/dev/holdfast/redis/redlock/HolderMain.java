package dev.holdfast.redis.redlock;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * Acquires a lock and prints its token. For each line of input, prints whether it is still held.
 */
final class HolderMain {

  private HolderMain() {}

  /** Arguments are the address and the name of the lock. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    try (LockClient client = LockClient.connect(arguments[0]);
        BufferedReader in =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      Lease lease = client.lock(arguments[1]).acquire(Duration.ofSeconds(20));
      System.out.println("token " + lease.fencingToken());
      while (in.readLine() != null) {
        System.out.println("held " + lease.isHeld());
      }
    }
  }
}
