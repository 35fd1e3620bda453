package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.store.support.LeaseTimes;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The last locks whose {@link ExplicitHolds} a loss has ended, for the exception of a later unlock
 * or fenced call. Confined to the thread of those holds.
 */
public final class RecentLosses {

  private static final int MAX = 64;

  private static final String FENCED_CALL_ADVICE =
      ". Its fenced calls fail until it unlocks. If the lock is from an earlier task, that code lacks"
          + " an unlock() in a finally block";

  /** {@code observed} tells whether the thread has locked or queried the lock since. */
  private record Loss(LockId lost, Lease lease, LossReason reason, boolean observed) {}

  /** Oldest first. */
  private final Map<LockId, Loss> losses = new LinkedHashMap<>();

  RecentLosses() {}

  /** Records that the loss of one lock has ended the holds of these. */
  void add(Collection<LockId> ended, LockId lost, Lease lease, LossReason reason) {
    forget(ended);
    ended.forEach(key -> losses.put(key, new Loss(lost, lease, reason, false)));
    while (losses.size() > MAX) {
      losses.remove(losses.keySet().iterator().next());
    }
  }

  void markObserved(LockId key) {
    losses.computeIfPresent(key, (it, loss) -> new Loss(loss.lost, loss.lease, loss.reason, true));
  }

  void forget(Collection<LockId> keys) {
    keys.forEach(losses::remove);
  }

  boolean isEmpty() {
    return losses.isEmpty();
  }

  /** Null if no loss of this lock is remembered. */
  @Nullable LockLostException failureOfUnlock(LockId key) {
    Loss loss = losses.get(key);
    return loss == null ? null : failure(loss.lost, loss.lease, loss.reason);
  }

  /** Throws if the thread may still be working under the lost lock. */
  void checkFencedCall(LockId key) {
    Loss loss = losses.get(key);
    if (loss != null && !loss.observed) {
      throw failure(loss.lost, loss.lease, loss.reason, FENCED_CALL_ADVICE);
    }
  }

  public static LockLostException failure(LockId lost, Lease lease, LossReason reason) {
    return failure(lost, lease, reason, CommitsUnderLock.warning(lease));
  }

  static String describe(LossReason reason) {
    // EXPIRED also stands for a lease that the store has not confirmed in time.
    return reason == LossReason.EXPIRED ? "may have expired" : "was lost (" + reason + ")";
  }

  private static LockLostException failure(
      LockId lost, Lease lease, LossReason reason, String advice) {
    String message =
        "Lock '%s' %s before thread %s unlocked it, so its work may be unprotected%s"
            .formatted(
                lost.name(),
                describe(reason),
                Thread.currentThread().getName(),
                LeaseTimes.sentence(lease, lost.name()) + advice);
    return new LockLostException(message, lost.name(), lost.client().store(), reason);
  }
}
