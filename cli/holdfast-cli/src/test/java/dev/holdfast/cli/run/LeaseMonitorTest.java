package dev.holdfast.cli.run;

import static dev.holdfast.cli.run.LeaseMonitor.Action.KILL;
import static dev.holdfast.cli.run.LeaseMonitor.Action.NONE;
import static dev.holdfast.cli.run.LeaseMonitor.Action.TERMINATE;
import static dev.holdfast.cli.run.LeaseMonitor.Action.WAIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LossReason;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LeaseMonitorTest {

  private static final Duration TTL = Duration.ofSeconds(30);

  private final SettableLease lease = new SettableLease();
  private long nowNanos = -5_000_000_000L; // System.nanoTime() may be negative.

  private LeaseMonitor newMonitor(Duration killAfter) {
    return new LeaseMonitor(lease, killAfter, TTL);
  }

  /** Advances the time without renewing the lease. */
  private void advance(Duration time) {
    nowNanos += time.toNanos();
    Duration left = lease.remaining.minus(time);
    lease.remaining = left.isNegative() ? Duration.ZERO : left;
  }

  @Test
  void renewedLease_isSafe_evenWithALongKillAfter() {
    LeaseMonitor monitor = newMonitor(Duration.ofMinutes(10));
    lease.remaining = Duration.ofSeconds(20).plusNanos(1); // Just before a renewal at TTL/3.
    assertThat(monitor.check(nowNanos)).isEqualTo(NONE);
    assertThat(monitor.isTerminating()).isFalse();
  }

  @Test
  void noRenewal_termAtTheStopTimeout_killBeforeExpiry() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    assertThat(monitor.check(nowNanos)).isEqualTo(NONE);
    assertThat(monitor.nanosUntilNextCheck(nowNanos)).isEqualTo(Duration.ofSeconds(25).toNanos());

    advance(Duration.ofSeconds(25));
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
    assertThat(monitor.isTerminating()).isTrue();
    assertThat(monitor.check(nowNanos)).isEqualTo(WAIT);

    advance(Duration.ofNanos(monitor.nanosUntilNextCheck(nowNanos)));
    assertThat(monitor.check(nowNanos)).isEqualTo(KILL);
    assertThat(lease.remaining).isPositive();
  }

  @Test
  void renewalAfterTerm_doesNotPreventKill() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    advance(Duration.ofSeconds(26));
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
    lease.remaining = TTL;
    assertThat(monitor.check(nowNanos)).isEqualTo(WAIT);
    nowNanos += Duration.ofSeconds(5).toNanos();
    assertThat(monitor.check(nowNanos)).isEqualTo(KILL);
  }

  @Test
  void suddenLoss_getsTheMinimumStopTimeout() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    lease.remaining = Duration.ZERO;
    lease.lossReason = Optional.of(LossReason.STORE_SAID);
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
    assertThat(monitor.untilKill(nowNanos)).isEqualTo(LeaseMonitor.MIN_STOP_TIMEOUT);
    nowNanos += LeaseMonitor.MIN_STOP_TIMEOUT.toNanos();
    assertThat(monitor.check(nowNanos)).isEqualTo(KILL);
  }

  private void revoke() {
    lease.remaining = Duration.ZERO;
    lease.lossReason = Optional.of(LossReason.REVOKED);
  }

  @Test
  void revoked_thenForced_getsOnlyTheMinimumStopTimeout() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    assertThat(monitor.check(nowNanos)).isEqualTo(NONE);
    revoke();
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
    nowNanos += LeaseMonitor.MIN_STOP_TIMEOUT.toNanos();
    assertThat(monitor.check(nowNanos)).isEqualTo(WAIT);
    assertThat(monitor.nanosUntilNextCheck(nowNanos))
        .isLessThanOrEqualTo(LeaseMonitor.MIN_STOP_TIMEOUT.toNanos());
    lease.lossReason = Optional.of(LossReason.REVOKED_BY_FORCE);
    assertThat(monitor.check(nowNanos)).isEqualTo(KILL);
  }

  @Test
  void revoked_getsTheFullStopTimeout() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    assertThat(monitor.check(nowNanos)).isEqualTo(NONE);
    revoke();
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
    assertThat(monitor.untilKill(nowNanos)).isEqualTo(Duration.ofSeconds(5));
    nowNanos += Duration.ofSeconds(5).toNanos() - 1;
    assertThat(monitor.check(nowNanos)).isEqualTo(WAIT);
    nowNanos += 1;
    assertThat(monitor.check(nowNanos)).isEqualTo(KILL);
  }

  @Test
  void revoked_shortlyBeforeExpiry_killsBeforeExpiry() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    assertThat(monitor.nanosUntilNextCheck(nowNanos)).isEqualTo(Duration.ofSeconds(25).toNanos());
    nowNanos += Duration.ofSeconds(28).toNanos(); // The check is late.
    revoke();
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
    assertThat(monitor.untilKill(nowNanos)).isBetween(Duration.ofSeconds(1), Duration.ofSeconds(2));
  }

  @Test
  void revoked_beforeObservedAsHeld_getsTheMinimumStopTimeout() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    revoke();
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
    assertThat(monitor.untilKill(nowNanos)).isEqualTo(LeaseMonitor.MIN_STOP_TIMEOUT);
    nowNanos += LeaseMonitor.MIN_STOP_TIMEOUT.toNanos();
    assertThat(monitor.check(nowNanos)).isEqualTo(KILL);
  }

  @Test
  void revokedAfterTerm_keepsTheKillDeadline() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    advance(Duration.ofSeconds(26));
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
    Duration left = monitor.untilKill(nowNanos);
    revoke();
    assertThat(monitor.check(nowNanos)).isEqualTo(WAIT);
    assertThat(monitor.untilKill(nowNanos)).isEqualTo(left);
  }

  @Test
  void lostAfterTerm_killsEarlier() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    advance(Duration.ofSeconds(26));
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
    advance(Duration.ofSeconds(1));
    assertThat(monitor.check(nowNanos)).isEqualTo(WAIT);
    lease.remaining = Duration.ZERO;
    assertThat(monitor.check(nowNanos)).isEqualTo(KILL);
  }

  @Test
  void killAfterZero_killsAtTheNextCheck() {
    LeaseMonitor monitor = newMonitor(Duration.ZERO);
    lease.remaining = Duration.ZERO;
    lease.lossReason = Optional.of(LossReason.EXPIRED);
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
    assertThat(monitor.check(nowNanos)).isEqualTo(KILL);
  }

  @Test
  void systemSuspend_awaitsConfirmationForAtMostASecond() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    // With no loss reason, this indicates a possible system suspend.
    lease.remaining = Duration.ZERO;
    assertThat(monitor.check(nowNanos)).isEqualTo(NONE);
    nowNanos += Duration.ofMillis(999).toNanos();
    assertThat(monitor.check(nowNanos)).isEqualTo(NONE);
    nowNanos += Duration.ofMillis(1).toNanos();
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
  }

  @Test
  void systemSuspend_confirmed_resetsTheConfirmationTimeout() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    lease.remaining = Duration.ZERO;
    assertThat(monitor.check(nowNanos)).isEqualTo(NONE);
    lease.remaining = TTL;
    nowNanos += Duration.ofMillis(500).toNanos();
    assertThat(monitor.check(nowNanos)).isEqualTo(NONE);
    lease.remaining = Duration.ZERO;
    nowNanos += Duration.ofMillis(900).toNanos();
    assertThat(monitor.check(nowNanos)).isEqualTo(NONE);
  }

  @Test
  void systemSuspend_thenLost_terminates() {
    LeaseMonitor monitor = newMonitor(Duration.ofSeconds(5));
    lease.remaining = Duration.ZERO;
    assertThat(monitor.check(nowNanos)).isEqualTo(NONE);
    lease.lossReason = Optional.of(LossReason.EXPIRED);
    assertThat(monitor.check(nowNanos)).isEqualTo(TERMINATE);
  }
}
