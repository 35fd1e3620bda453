package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.store.support.LeaseTimes;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * The last locks whose holds a loss has ended, for the exception of a later unlock or fenced call.
 * Confined to the thread of those holds.
 */
final class RecentLosses {
  private static final int MAX = 64;

  private static final String FENCED_CALL_ADVICE =
      ". Its fenced calls fail until it unlocks. If the lock is from an earlier task, that code lacks"
          + " an unlock() in a finally block";

  /**
   * It is observed once the thread has locked or queried the lock, or the hold's task has ended.
   */
  private record Loss(LockId lost, Lease lease, @Nullable Object task, boolean observed) {
    Loss asObserved() {
      return new Loss(lost, lease, null, true);
    }
  }

  /** Oldest first. */
  private final SequencedMap<LockId, Loss> losses = new LinkedHashMap<>();

  /** Records that the loss of a lock has ended a hold, which may be that of another one. */
  void add(HeldLock ended, HeldLock lost, boolean observed) {
    losses.putLast(ended.id, new Loss(lost.id, lost.lease, observed ? null : ended.task, observed));
    if (losses.size() > MAX) {
      losses.pollFirstEntry();
    }
  }

  void markObserved(LockId id) {
    losses.computeIfPresent(id, (_, loss) -> loss.asObserved());
  }

  void markAllObserved(Object task) {
    losses.replaceAll((_, loss) -> task.equals(loss.task) ? loss.asObserved() : loss);
  }

  void forget(LockId id) {
    losses.remove(id);
  }

  boolean contains(LockId id) {
    return losses.containsKey(id);
  }

  boolean isEmpty() {
    return losses.isEmpty();
  }

  /** Throws if the thread may still be working under the lost lock. */
  void checkFencedCall(LockId id) {
    Loss loss = losses.get(id);
    if (loss != null && !loss.observed) {
      throw failureOfUnlock(loss.lost, loss.lease, FENCED_CALL_ADVICE);
    }
  }

  /** Null if no loss of this lock is remembered. */
  @Nullable LockLostException failureOfUnlock(LockId id) {
    Loss loss = losses.get(id);
    return loss == null
        ? null
        : failureOfUnlock(loss.lost, loss.lease, CommitsUnderLock.warning(loss.lease));
  }

  static LockLostException failureOfUnlock(HeldLock lock) {
    return failureOfUnlock(lock.id, lock.lease, CommitsUnderLock.warning(lock));
  }

  private static LockLostException failureOfUnlock(LockId id, Lease lease, String advice) {
    String when = "before thread %s unlocked it, so its work may be unprotected";
    return failure(id, lease, when.formatted(Thread.currentThread().getName()), advice);
  }

  /** For a lock request of a thread that has lost this fenced lock. */
  static LockLostException failureOfFence(HeldLock lock) {
    String advice =
        ". Thread %s has not unlocked it, so its statements fail, and it gets no new fencing token"
            .formatted(Thread.currentThread().getName());
    return failure(
        lock.id, lock.lease, "since its lock()", advice + CommitsUnderLock.warning(lock));
  }

  private static LockLostException failure(LockId id, Lease lease, String when, String advice) {
    // EXPIRED also stands for a lease that the store has not confirmed in time.
    LossReason reason = lease.lossReason().orElse(LossReason.EXPIRED);
    String message =
        "Lock '%s' %s %s%s"
            .formatted(
                id.name(),
                reason == LossReason.EXPIRED ? "may have expired" : "was lost (" + reason + ")",
                when,
                LeaseTimes.sentence(lease, id.name()) + advice);
    return new LockLostException(message, id.name(), id.client().store(), reason);
  }
}
