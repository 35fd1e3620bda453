package dev.holdfast.spring.intercept;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Acquires locks for {@code @Locked} methods. A bean of this type can decorate the wait, for
 * example to observe it.
 */
@FunctionalInterface
public interface LockAcquirer {

  /** Acquires without any decoration. */
  LockAcquirer UNDECORATED = (client, lock, wait) -> lock.tryAcquire(wait);

  /**
   * Waits for a lease as {@link DistributedLock#tryAcquire} does.
   *
   * @param client the lock's client
   * @param lock the lock
   * @param wait the longest wait
   * @return the lease; empty if the lock stayed busy
   * @throws InterruptedException if the thread was interrupted
   */
  Optional<Lease> tryAcquire(LockClient client, DistributedLock lock, Duration wait)
      throws InterruptedException;

  /**
   * Called when an asynchronous acquisition has started.
   *
   * @param client the lock's client
   * @param lockName the lock's name
   * @param acquisition the future from {@link DistributedLock#acquireAsync}
   * @param parent the observation in the subscriber's context; null for none
   * @return a future that completes with the result of {@code acquisition}
   */
  default CompletableFuture<Lease> observe(
      LockClient client,
      String lockName,
      CompletableFuture<Lease> acquisition,
      @Nullable Object parent) {
    return acquisition;
  }
}
