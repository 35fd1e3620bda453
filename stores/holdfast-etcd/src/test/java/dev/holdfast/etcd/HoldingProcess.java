package dev.holdfast.etcd;

import dev.holdfast.LockClient;
import java.time.Duration;

/** A process that holds or waits for a lock until it is killed. */
public final class HoldingProcess {

  /** The time after which the lock is released automatically in the {@code bounded} mode. */
  public static final Duration LEASE_TIME = Duration.ofSeconds(4);

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final int WAITERS = 20;

  private HoldingProcess() {}

  /**
   * Prints {@code ready} once it holds or waits for the lock.
   *
   * @param arguments the store's address, a name, and a mode: {@code lock} holds the lock, {@code
   *     bounded} holds it with a lease time, {@code permit} also holds the semaphore's only permit,
   *     and {@code wait} queues many requests
   */
  public static void main(String[] arguments) throws Exception {
    // Long timeouts, because a new JVM is slow on a busy machine.
    LockClient client = LockClient.connect(arguments[0] + "&connectTimeout=30s&timeout=10s");
    String name = arguments[1];
    switch (arguments[2]) {
      case "bounded" -> client.lock(name).leaseTime(LEASE_TIME).acquire(WAIT);
      case "wait" -> {
        for (int i = 0; i < WAITERS; i++) {
          var _ = client.fairLock(name).acquireAsync(WAIT);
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
