package dev.holdfast.spring.intercept;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Waits for locks; a bean of it does something around that, such as to observe it. */
@FunctionalInterface
public interface LockAcquirer {

  /** Waits, and nothing more. */
  LockAcquirer PLAIN = (client, lock, wait) -> lock.tryAcquire(wait);

  /**
   * Waits for a lease as {@link DistributedLock#tryAcquire} does.
   *
   * @param client the lock's client
   * @param lock the lock
   * @param wait the longest wait
   * @return the lease; empty if somebody else held the lock all the time
   * @throws InterruptedException if the thread was interrupted
   */
  Optional<Lease> tryAcquire(LockClient client, DistributedLock lock, Duration wait)
      throws InterruptedException;

  /**
   * Told of a wait that blocks no thread, when it has begun.
   *
   * @param client the lock's client
   * @param lockName the lock's name
   * @param acquisition what {@link DistributedLock#acquireAsync} has returned
   * @param parent the observation that the subscriber has in its context; null for none
   * @return completes as {@code acquisition} does
   */
  default CompletableFuture<Lease> observe(
      LockClient client,
      String lockName,
      CompletableFuture<Lease> acquisition,
      @Nullable Object parent) {
    return acquisition;
  }
}
