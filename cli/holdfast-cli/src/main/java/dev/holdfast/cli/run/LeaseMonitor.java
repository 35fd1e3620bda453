package dev.holdfast.cli.run;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Decides when to send TERM and KILL to the command, based on the lease's remaining validity. The
 * command must end before another client can acquire the lock.
 *
 * <pre>
 *   SAFE --lost, or only the stop timeout remains--> TERMINATING --deadline--> KILL is due
 *   SAFE --the clocks indicate a system suspend--> SUSPEND_SUSPECTED --store confirms--> SAFE
 *   SUSPEND_SUSPECTED --lost, or no confirmation within a second--> TERMINATING
 * </pre>
 *
 * <p>The stop timeout is {@code --kill-after}, capped at a third of the session TTL, or at a third
 * of the lease time if that is shorter. A session's validity falls below two thirds only if renewal
 * fails, so a healthy lease never enters the stop timeout.
 *
 * <p>A revoked lease stays held until its loss callback returns, and the callback waits for the
 * command to end. The command therefore gets its stop timeout, but not beyond the lease's last
 * observed expiry. In two cases it gets only {@link #MIN_STOP_TIMEOUT}: if the lease was never
 * observed as held, because it may already be released; and if a forced revocation follows. This
 * class polls for the latter.
 *
 * <p>Used by the main thread only. The caller supplies the time.
 */
final class LeaseMonitor {

  /** The action to apply to the command. */
  enum Action {
    /** No action. */
    NONE,
    /** Send TERM now. Returned only once. */
    TERMINATE,
    /** TERM was sent; wait. */
    WAIT,
    /** Send KILL now. */
    KILL
  }

  /**
   * The time between TERM and KILL if the lease is already lost. Without this delay, the command
   * could not clean up after TERM.
   */
  static final Duration MIN_STOP_TIMEOUT = Duration.ofMillis(100);

  /** KILL is sent this long before the lease expires, because processes do not die instantly. */
  private static final long KILL_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long SUSPEND_CONFIRMATION_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private enum State {
    SAFE,
    SUSPEND_SUSPECTED,
    TERMINATING
  }

  private final Lease lease;
  private final long stopTimeoutNanos;
  private State state = State.SAFE;
  private long suspectSinceNanos;
  private long termSentNanos;
  private long killDueNanos;
  private boolean observedHeld;
  private long observedExpiryNanos;

  LeaseMonitor(Lease lease, Duration killAfter, Duration fullValidity) {
    this.lease = lease;
    this.stopTimeoutNanos = Math.min(killAfter.toNanos(), fullValidity.toNanos() / 3);
  }

  /** Checks the lease and advances the state. */
  Action check(long nowNanos) {
    long remainingNanos = remainingNanos(nowNanos);
    if (state == State.TERMINATING) {
      return checkTerminating(remainingNanos, nowNanos);
    }
    if (remainingNanos > stopTimeoutNanos) {
      state = State.SAFE;
      return Action.NONE;
    }
    // No validity left but no loss reported: the lease is in doubt after a suspected system
    // suspend.
    if (remainingNanos == 0 && lease.lossReason().isEmpty()) {
      if (state == State.SAFE) {
        state = State.SUSPEND_SUSPECTED;
        suspectSinceNanos = nowNanos;
      }
      if (nowNanos - suspectSinceNanos < SUSPEND_CONFIRMATION_TIMEOUT_NANOS) {
        return Action.NONE;
      }
    }
    state = State.TERMINATING;
    termSentNanos = nowNanos;
    long validityNanos =
        isRevoked() && observedHeld ? observedExpiryNanos - nowNanos : remainingNanos;
    killDueNanos = nowNanos + Math.min(stopTimeoutNanos, killDelayNanos(validityNanos));
    return Action.TERMINATE;
  }

  private long remainingNanos(long nowNanos) {
    long remainingNanos = lease.remaining().toNanos();
    if (remainingNanos > 0) {
      observedHeld = true;
      observedExpiryNanos = nowNanos + remainingNanos;
    }
    return remainingNanos;
  }

  private boolean isRevoked() {
    return lease.lossReason().filter(reason -> reason == LossReason.REVOKED).isPresent();
  }

  private Action checkTerminating(long remainingNanos, long nowNanos) {
    // The lease is gone, so bring KILL forward.
    if (remainingNanos == 0 && !(isRevoked() && observedHeld)) {
      long earliestKillNanos = termSentNanos + MIN_STOP_TIMEOUT.toNanos();
      if (killDueNanos - earliestKillNanos > 0) {
        killDueNanos = earliestKillNanos;
      }
    }
    return nowNanos - killDueNanos >= 0 ? Action.KILL : Action.WAIT;
  }

  private static long killDelayNanos(long remainingNanos) {
    return Math.max(MIN_STOP_TIMEOUT.toNanos(), remainingNanos - KILL_MARGIN_NANOS);
  }

  /** Whether {@link #check} has requested TERM because the lease is expiring or lost. */
  boolean isTerminating() {
    return state == State.TERMINATING;
  }

  /** The time until KILL is due. */
  Duration untilKill(long nowNanos) {
    return Duration.ofNanos(Math.max(0, killDueNanos - nowNanos));
  }

  /** The longest time until {@link #check} must be called again. */
  long nanosUntilNextCheck(long nowNanos) {
    return switch (state) {
      case SAFE -> Math.max(1, remainingNanos(nowNanos) - stopTimeoutNanos);
      case SUSPEND_SUSPECTED -> POLL_NANOS;
      case TERMINATING -> {
        long untilKillNanos = Math.max(1, killDueNanos - nowNanos);
        yield isRevoked() ? Math.min(untilKillNanos, POLL_NANOS) : untilKillNanos;
      }
    };
  }
}
