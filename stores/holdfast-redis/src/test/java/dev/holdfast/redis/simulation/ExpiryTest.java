package dev.holdfast.redis.simulation;

import static dev.holdfast.redis.simulation.SimulatedSession.LOCK;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** The server keeps a lease for as long as its holder counts on it (S3), and no longer (L2). */
@ParameterizedClass(name = "reader: {0}")
@ValueSource(booleans = {false, true})
class ExpiryTest extends NativeScenario {

  private static final Duration LEASE_TIME = ofSeconds(10);

  @Parameter boolean reader;

  private SimulatedSession holder;

  private void acquire(Optional<Duration> leaseTime) {
    // Between two milliseconds, so that a deadline that is rounded down is too early.
    sim.time.advance(Duration.ofNanos(500_000));
    holder = open("");
    int units = reader ? 1 : Request.ALL;
    holder.sequenceOf(
        holder.session.request(
            new Request(holder.id, LOCK, units, false, false, leaseTime, "main", "")));
  }

  @Test
  void lease_lastsForTheTtl() {
    acquire(Optional.empty());
    assertHeldFor(TTL);
  }

  @Test
  void renewedLease_lastsForAnotherTtl() {
    acquire(Optional.empty());
    sim.time.advance(ofSeconds(5));
    holder.renew();
    assertHeldFor(TTL);
  }

  @Test
  void lease_lastsForItsLeaseTime() {
    acquire(Optional.of(LEASE_TIME));
    assertHeldFor(LEASE_TIME);
  }

  @Test
  void leaseTime_startsOnlyOnce() {
    acquire(Optional.empty());
    holder.settle(LEASE_TIME);
    holder.settle(ofSeconds(1));
    assertHeldFor(LEASE_TIME);
  }

  @Test
  void extension_prolongsTheLeaseTime_butNeverShortensIt() {
    acquire(Optional.of(ofSeconds(1)));
    holder.extendLeaseTime(LEASE_TIME);
    holder.extendLeaseTime(ofSeconds(2));
    assertHeldFor(LEASE_TIME);
  }

  @Test
  void lease_canBeExtendedUntilItsLastMoment() {
    acquire(Optional.of(LEASE_TIME));
    sim.time.advance(LEASE_TIME);
    holder.extendLeaseTime(LEASE_TIME);
    assertHeldFor(LEASE_TIME);
  }

  @Test
  void minimumHold_outlastsTheRelease() {
    acquire(Optional.empty());
    holder.holdAtLeast(LEASE_TIME);
    holder.release();
    assertHeldFor(LEASE_TIME);
  }

  @Test
  void expiredLease_isNotRevived() {
    acquire(Optional.of(LEASE_TIME));
    sim.time.advance(LEASE_TIME.plusMillis(1));
    assertThat(holder.settle(TTL)).isEqualTo(SettleAnswer.NOT_HOLDING);
    assertThat(holder.extendLeaseTime(TTL)).isEqualTo(HoldAnswer.NOT_HOLDING);
    assertThat(holder.holdAtLeast(TTL)).isEqualTo(HoldAnswer.NOT_HOLDING);
    assertThat(holder.get(holder.session.shrink(LOCK, holder.id, 1)))
        .isEqualTo(ShrinkAnswer.NOT_HOLDING);
  }

  private void assertHeldFor(Duration time) {
    sim.time.advance(time);
    SimulatedSession rival = open("");
    assertThat(rival.tryAcquire()).isFalse();
    sim.time.advance(ofMillis(1));
    assertThat(rival.tryAcquire()).isTrue();
  }
}
