package dev.holdfast.engine.multilock;

import dev.holdfast.engine.multilock.MultiAcquisition.Wanted;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.session.Jitter;
import java.util.concurrent.TimeUnit;

/**
 * Timeouts and pauses for members without a global order. Both are jittered, so that two deadlocked
 * callers do not retry in lockstep.
 */
final class DeadlockBackoff {

  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long SLICE_JITTER_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(5);
  private static final int PAUSE_DOUBLINGS_MAX = 5;

  private DeadlockBackoff() {}

  /** The member's acquisition, limited to a short wait. */
  static AcquireSpec slice(Wanted one) {
    AcquireSpec spec = one.spec();
    if (!spec.mayWait()) {
      return spec;
    }
    long nowNanos = nanos(one);
    long sliceNanos = SLICE_NANOS + jitter(one, SLICE_JITTER_NANOS);
    return spec.limit(sliceNanos, nowNanos);
  }

  /** The pause before the next round. */
  static long pauseNanos(Wanted busy, int rounds) {
    return jitter(busy, PAUSE_NANOS_MIN << Math.min(PAUSE_DOUBLINGS_MAX, rounds));
  }

  /** Whether a member may be waited for any longer. */
  static boolean inTime(Wanted one) {
    return one.spec().mayWait() && one.spec().deadlineNanos() - nanos(one) > 0;
  }

  private static long nanos(Wanted one) {
    return one.member().client().nanos();
  }

  private static long jitter(Wanted one, long boundNanos) {
    return Jitter.below(boundNanos, nanos(one), one.member().client().nextRequestId());
  }
}
