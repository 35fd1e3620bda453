package dev.holdfast.redis.redlock;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Takes a lock, prints its token, and whether it is held each time that a line is read. */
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
