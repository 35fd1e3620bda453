package dev.holdfast.spi;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.List;

/**
 * Exposes details of a lock or semaphore to integrations: its client, whether it is a read lock,
 * and the members of a multi-lock. An integration needs these to make locks reentrant for owners
 * other than threads, such as coroutines. Every lock and semaphore of a {@link LockClient}
 * implements it. Thread-safe and non-blocking.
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
   * Releases a lease whose work never started, and removes its minimum hold time. Does not wait for
   * the store.
   *
   * @param lease a lease that this lock has granted
   */
  default void discard(Lease lease) {
    var _ = lease.closeAsync();
  }
}
