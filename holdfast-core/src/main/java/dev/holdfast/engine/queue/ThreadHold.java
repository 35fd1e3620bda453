package dev.holdfast.engine.queue;

import dev.holdfast.engine.session.EngineContext;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A thread's ownership of a lock: its lease and reentrant hold count. Guarded by the {@link
 * LocalQueue}'s mutex, except for the final fields.
 */
public final class ThreadHold {

  private final Thread owner;
  private final EngineLease lease;
  private final LockMode mode;
  private int count;
  private @Nullable CompletableFuture<ReleaseOutcome> unconfirmedRelease;
  private boolean leakReported;
  // Confined to the owner. Null unless the lock was acquired through a multi-lock.
  private @Nullable MultiLockCounts multiLockCounts;

  ThreadHold(Thread owner, EngineLease lease, LockMode mode, int count) {
    this.count = count;
    this.owner = owner;
    this.lease = lease;
    this.mode = mode;
  }

  public Thread owner() {
    return owner;
  }

  /** The lease, valid or lost. */
  public EngineLease lease() {
    return lease;
  }

  public LockMode mode() {
    return mode;
  }

  int count() {
    return count;
  }

  /**
   * Increments the hold count.
   *
   * @throws Error if it would overflow, as {@link java.util.concurrent.locks.ReentrantLock} does
   */
  void increment(String lockName) {
    if (count == Integer.MAX_VALUE) {
      throw new Error(
          "Maximum lock count exceeded: thread "
              + owner.getName()
              + " has locked '"
              + lockName
              + "' "
              + count
              + " times without unlocking");
    }
    count++;
  }

  /** How many of the holds were taken through each multi-lock. Called only by the owning thread. */
  public MultiLockCounts multiLockCounts() {
    if (multiLockCounts == null) {
      multiLockCounts = new MultiLockCounts();
    }
    return multiLockCounts;
  }

  /**
   * Adds the count of an older lost hold, which the same thread has not unlocked yet. Called by the
   * owning thread.
   */
  void merge(ThreadHold older) {
    count = (int) Math.min(Integer.MAX_VALUE, (long) count + older.count);
  }

  void decrement() {
    count--;
  }

  /** The release whose outcome is not known yet; null if there is none. */
  @Nullable CompletableFuture<ReleaseOutcome> unconfirmedRelease() {
    return unconfirmedRelease;
  }

  void setUnconfirmedRelease(CompletableFuture<ReleaseOutcome> release) {
    unconfirmedRelease = release;
  }

  /** Returns true, once, if the owner has terminated without unlocking. */
  boolean detectLeak(EngineContext context) {
    if (leakReported || owner.isAlive() || !lease.held(context.time().nanos())) {
      return false;
    }
    leakReported = true;
    return true;
  }
}
