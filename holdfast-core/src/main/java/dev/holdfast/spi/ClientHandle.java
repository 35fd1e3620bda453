package dev.holdfast.spi;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.List;

/**
 * Tells what a lock or semaphore stands for, so that an integration can offer reentrancy to owners
 * other than threads, such as coroutines. Every lock and semaphore of a {@link LockClient}
 * implements it. Thread-safe and non-blocking.
 */
public interface ClientHandle {

  /**
   * The client that created this handle.
   *
   * @return the client; a multi-lock's members may have others
   */
  LockClient owner();

  /**
   * The wait of acquisitions that specify none.
   *
   * @return the owner's default wait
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
    var unused = lease.closeAsync();
  }
}
