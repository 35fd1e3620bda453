package dev.holdfast.etcd;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import io.etcd.jetcd.Client;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** A process that holds a lock and writes each line of its input to etcd, fenced by that lock. */
public final class WritingProcess {

  private WritingProcess() {}

  /**
   * Prints {@code ready} once it holds the lock. For each line, prints whether the lease appeared
   * to be held and whether the write was applied.
   *
   * @param arguments the store's address and the lock's name
   */
  public static void main(String[] arguments) throws Exception {
    String endpoint = "http://" + URI.create(arguments[0]).getAuthority();
    try (LockClient client = LockClient.connect(arguments[0] + "&connectTimeout=30s&timeout=10s");
        Client jetcd = Client.builder().endpoints(endpoint).build();
        Lease lease = client.lock(arguments[1]).acquire(Duration.ofSeconds(30));
        BufferedReader input =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      EtcdEntry entry = EtcdEntry.of(lease);
      System.out.println("ready");
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        boolean held = lease.isHeld();
        boolean written = GuardedWrite.to(jetcd, entry, "report", line);
        System.out.println("held " + held + ", written " + written);
      }
    }
  }
}
