package dev.holdfast.spi;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Exposes details of a lock or semaphore to integrations: its client, whether it is a read lock,
 * and the members of a multi-lock. An integration needs these to make locks reentrant for owners
 * other than threads, such as coroutines. Every lock and semaphore of a {@link LockClient}
 * implements it. Thread-safe.
 */
public interface ClientHandle {

  /**
   * The client that created this lock or semaphore.
   *
   * @return the client; a multi-lock's members may belong to other clients
   */
  LockClient owner();

  /**
   * The wait time of acquisitions that do not specify one.
   *
   * @return the client's default wait
   */
  Duration defaultWait();

  /**
   * Whether this is the read lock of a read-write lock.
   *
   * @return false for every other lock, including a multi-lock
   */
  default boolean isReadLock() {
    return false;
  }

  /**
   * The members of a multi-lock.
   *
   * @return the locks with their options, in the order of {@link Lease#members()}; empty unless
   *     this is a multi-lock
   */
  default List<DistributedLock> memberLocks() {
    return List.of();
  }

  /**
   * Reads the first holders and waiters of a single lock, for a message after a failed attempt.
   * This is cheap enough to call after every timeout: concurrent callers share a read, whose result
   * may be a fraction of a second old. Blocks for at most half a second.
   *
   * @return empty if the store did not respond in time, if the client is making too many such
   *     reads, or if this is not a single lock
   */
  default Optional<QueueHead> tryInspectHead() {
    return Optional.empty();
  }

  /**
   * Releases a lease whose work never started, and removes its minimum hold time. Does not wait for
   * the store.
   *
   * @param lease a lease that this lock has granted
   */
  default void discard(Lease lease) {
    var _ = lease.closeAsync();
  }
}
