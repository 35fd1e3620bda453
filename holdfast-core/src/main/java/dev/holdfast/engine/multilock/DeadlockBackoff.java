package dev.holdfast.engine.multilock;

import dev.holdfast.engine.multilock.MultiAcquisition.MemberRequest;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.session.Jitter;
import java.util.concurrent.TimeUnit;

/**
 * Timeouts and pauses for a multi-lock whose members (constituent locks) belong to different
 * clients, and so have no global acquisition order. To break a deadlock, the caller waits only
 * briefly for a member, releases the others, pauses and retries. Both times are jittered, so that
 * two deadlocked callers do not retry in lockstep.
 */
final class DeadlockBackoff {

  private static final long SHORT_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long SHORT_WAIT_JITTER_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(5);
  private static final int PAUSE_DOUBLINGS_MAX = 5;

  private DeadlockBackoff() {}

  /** Returns the member's acquisition parameters, with the wait limited to a short time. */
  static AcquireSpec withShortWait(MemberRequest request) {
    AcquireSpec spec = request.spec();
    if (!spec.mayWait()) {
      return spec;
    }
    long nowNanos = nanos(request);
    long waitNanos = SHORT_WAIT_NANOS + jitter(request, SHORT_WAIT_JITTER_NANOS);
    return spec.withWaitLimit(waitNanos, nowNanos);
  }

  /** The pause before the next attempt to acquire all members. */
  static long pauseNanos(MemberRequest busy, int retries) {
    return jitter(busy, PAUSE_NANOS_MIN << Math.min(PAUSE_DOUBLINGS_MAX, retries));
  }

  /** Whether the member's wait has not expired yet. */
  static boolean hasTimeLeft(MemberRequest request) {
    return request.spec().mayWait() && request.spec().deadlineNanos() - nanos(request) > 0;
  }

  private static long nanos(MemberRequest request) {
    return request.member().client().nanos();
  }

  private static long jitter(MemberRequest request, long boundNanos) {
    return Jitter.below(boundNanos, nanos(request), request.member().client().nextRequestId());
  }
}
