package dev.holdfast.etcd;

import dev.holdfast.LockClient;
import java.time.Duration;

/** A process that holds or wants something until it is killed. */
public final class HoldingProcess {

  /** The lease time of a bounded lease. */
  public static final Duration LEASE_TIME = Duration.ofSeconds(4);

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final int WAITERS = 20;

  private HoldingProcess() {}

  /**
   * Says {@code ready} when it has what it is to have.
   *
   * @param arguments the store's address; a name; and {@code lock} to hold the lock, {@code
   *     bounded} to hold it for a time, {@code permit} to hold it and the one permit of the
   *     semaphore, {@code wait} to wait for the lock with many requests
   */
  public static void main(String[] arguments) throws Exception {
    // On a busy machine a new JVM is slow.
    LockClient client = LockClient.connect(arguments[0] + "&connectTimeout=30s&timeout=10s");
    String name = arguments[1];
    switch (arguments[2]) {
      case "bounded" -> client.lock(name).leaseTime(LEASE_TIME).acquire(WAIT);
      case "wait" -> {
        for (int i = 0; i < WAITERS; i++) {
          var unused = client.fairLock(name).acquireAsync(WAIT);
        }
      }
      case "permit" -> {
        client.semaphore(name).trySetPermits(1);
        client.semaphore(name).acquire();
        client.lock(name).acquire(WAIT);
      }
      default -> client.lock(name).acquire(WAIT);
    }
    System.out.println("ready");
    Thread.sleep(Long.MAX_VALUE);
  }
}
