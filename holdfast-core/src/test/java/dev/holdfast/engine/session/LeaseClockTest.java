package dev.holdfast.engine.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests how long the client regards its session as valid. A confirmation is a successful renewal.
 * The monotonic clock deliberately starts just below its maximum, so that it wraps around.
 */
class LeaseClockTest {

  private static final Duration TTL = Duration.ofSeconds(30);

  private final ManualTime time = new ManualTime();
  private final LeaseClock clock = new LeaseClock(time, TTL, time.nanos(), time.wallMillis());

  @Test
  void newSession_isValidForLessThanTtl() {
    long remaining = clock.remainingNanos(time.nanos());
    assertThat(Duration.ofNanos(remaining)).isBetween(Duration.ofSeconds(29), TTL.minusMillis(300));
  }

  @Test
  void withoutRenewal_expiresLocallyBeforeTheStoreTtl() {
    time.advance(TTL.minusMillis(300));
    assertThat(clock.remainingNanos(time.nanos())).isNotPositive();
  }

  @Test
  void confirmation_countsFromSendTime() {
    time.advance(Duration.ofSeconds(10));
    long sent = time.nanos();
    long sentWall = time.wallMillis();
    time.advance(Duration.ofSeconds(5));
    long before = clock.remainingNanos(time.nanos());
    assertThat(clock.confirm(sent, sentWall)).isTrue();
    assertThat(clock.remainingNanos(time.nanos()) - before)
        .isEqualTo(Duration.ofSeconds(10).toNanos());
  }

  @Test
  void lateConfirmation_neverShortensValidity() {
    long early = time.nanos();
    long earlyWall = time.wallMillis();
    time.advance(Duration.ofSeconds(10));
    clock.confirm(time.nanos(), time.wallMillis());
    long remaining = clock.remainingNanos(time.nanos());
    assertThat(clock.confirm(early, earlyWall)).isFalse();
    assertThat(clock.remainingNanos(time.nanos())).isEqualTo(remaining);
  }

  @Test
  void halfOfTheTtlWithoutConfirmation_isStale() {
    time.advance(TTL.dividedBy(2).minusNanos(1));
    assertThat(clock.isRenewalOverdue(time.nanos())).isFalse();
    time.advance(Duration.ofNanos(1));
    assertThat(clock.isRenewalOverdue(time.nanos())).isTrue();
    clock.confirm(time.nanos(), time.wallMillis());
    assertThat(clock.isRenewalOverdue(time.nanos())).isFalse();
  }

  @Test
  void systemSuspend_isReportedUntilTheNextConfirmation() {
    assertThat(clock.mayHaveBeenSuspended()).isFalse();
    time.suspend(Duration.ofSeconds(2));
    assertThat(clock.mayHaveBeenSuspended()).isTrue();
    clock.confirm(time.nanos() + 1, time.wallMillis());
    assertThat(clock.mayHaveBeenSuspended()).isFalse();
  }

  @Test
  void wallClockSteppedBack_changesNothing() {
    time.suspend(Duration.ofHours(-1));
    assertThat(clock.mayHaveBeenSuspended()).isFalse();
    assertThat(clock.remainingNanos(time.nanos())).isPositive();
  }

  @Test
  void shortTtl_keepsMostOfItsValidity() {
    Duration ttl = Duration.ofMillis(500);
    LeaseClock shortTtlClock = new LeaseClock(time, ttl, time.nanos(), time.wallMillis());
    assertThat(Duration.ofNanos(shortTtlClock.remainingNanos(time.nanos())))
        .isBetween(Duration.ofMillis(450), Duration.ofMillis(490));
  }
}
