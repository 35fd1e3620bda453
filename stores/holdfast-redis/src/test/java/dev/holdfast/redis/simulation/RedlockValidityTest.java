package dev.holdfast.redis.simulation;

import static dev.holdfast.redis.simulation.SimulatedSession.NAME;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.SettleAnswer;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A Redlock lease is granted or renewed only while its keys are certainly on a quorum (S3). */
class RedlockValidityTest extends RedlockScenario {

  /** The TTL less the allowance for clock drift, which is 1% and 2 ms. */
  private static final Duration VALIDITY = ofMillis(9_898);

  @BeforeEach
  void startThreeNodes() {
    start(3);
  }

  @ParameterizedTest
  @CsvSource({"987, true", "988, false"})
  void lateVotes_grantOnlyBeforeTheKeysMayHaveExpired(int delayMillis, boolean granted) {
    delayHoldersReplies(ACQUIRE, ofMillis(delayMillis));
    assertThat(holder.get(holder.request(ofSeconds(1))))
        .isInstanceOf(granted ? RequestAnswer.Granted.class : RequestAnswer.Queued.class);
  }

  @ParameterizedTest
  @CsvSource({"1, false", "0, true"})
  void validity_countsFromTheSendingOfTheRequest(int millisLeft, boolean lost) {
    delayHoldersReplies(ACQUIRE, ofSeconds(1));
    holder.acquire();
    sim.time.advance(VALIDITY.minusSeconds(1).minusMillis(millisLeft));
    holder.renew();
    assertThat(holder.hasReportedLoss()).isEqualTo(lost);
  }

  @ParameterizedTest
  @CsvSource({"1, false", "0, true"})
  void validity_countsFromTheSendingOfTheRenewal(int millisLeft, boolean lost) {
    holder.acquire();
    sim.time.advance(ofSeconds(3));
    delayHoldersReplies(EXTEND, ofSeconds(1));
    holder.renew();
    sim.time.advance(VALIDITY.minusSeconds(1).minusMillis(millisLeft));
    holder.renew();
    assertThat(holder.hasReportedLoss()).isEqualTo(lost);
  }

  @Test
  void session_endsATtlAfterItsLastRenewalWasSent() {
    holder.acquire();
    delayHoldersReplies(EXTEND, ofSeconds(1));
    holder.renew();
    sim.time.advance(ofMillis(9_001));
    assertThat(holder.renew()).isEqualTo(RenewAnswer.GONE);
    assertThat(holder.get(holder.request())).isInstanceOf(RequestAnswer.Gone.class);
  }

  @ParameterizedTest
  @EnumSource
  void renewalThatAMinorityConfirms_fails_andProlongsNothing(Failure failure) {
    holder.acquire();
    long startNanos = sim.time.elapsedNanos();
    sim.time.advance(ofSeconds(1));
    failOnAMajority(failure);
    assertThatThrownBy(holder::renew).hasMessageContaining("no quorum");
    sim.time.advance(VALIDITY.minusNanos(sim.time.elapsedNanos() - startNanos));
    holder.renew();
    assertThat(holder.hasReportedLoss()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keyLostOnAMajority_isReportedByTheNextRenewal(boolean overwritten) {
    holder.acquire();
    IntStream.of(1, 2).forEach(overwritten ? this::setForeignKey : node -> node(node).delete(NAME));
    holder.renew();
    assertThat(holder.hasReportedLoss()).isTrue();
    assertThat(nodesWithKey()).hasSize(overwritten ? 3 : 1);
  }

  @Test
  void restartedNode_doesNotConfirmARenewal() {
    restart(1);
    holder.acquire();
    holder.route(2).cut(FOREVER);
    assertThatThrownBy(holder::renew).hasMessageContaining("no vote");
  }

  /** Failing every renewal would cost the session its other leases too. */
  @Test
  void leaseThatAReachableQuorumCannotConfirm_isGivenUpAtHalfItsTtl() {
    holder.acquire();
    setForeignKey(1);
    holder.route(2).cut(FOREVER);
    sim.time.advance(ofSeconds(4));
    assertThatThrownBy(holder::renew).hasMessageContaining("no quorum");
    sim.time.advance(ofSeconds(1));
    assertThat(holder.renew()).isEqualTo(RenewAnswer.RENEWED);
    assertThat(holder.hasReportedLoss()).isTrue();
  }

  @Test
  void restoredKey_doesNotCount_ifItsVerificationFailed() {
    holder.acquire();
    node(2).delete(NAME);
    holder.route(2).delayNextReply(EXTEND, ofMillis(100));
    holder.renew();
    holder.route(1).cut(FOREVER);
    sim.time.advance(ofMillis(100));
    assertThat(nodesWithKey()).contains(2);
    assertThatThrownBy(holder::renew).hasMessageContaining("no quorum");
  }

  /** The engine counts every lease from the session's last renewal. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void grantThatRenewalsOvertake_lastsATtlFromTheLastOne(boolean withLeaseTime) {
    delayHoldersReplies(ACQUIRE, ofMillis(1_500));
    delayHoldersReplies(EXTEND, ofSeconds(1));
    var request = withLeaseTime ? holder.request(FOREVER) : holder.request();
    for (int i = 0; i < 2; i++) {
      sim.time.advance(ofSeconds(1));
      holder.renew();
    }
    sim.time.advance(TTL);
    assertThat(request.getNow(null)).isInstanceOf(RequestAnswer.Granted.class);
    assertThat(nodesWithKey()).hasSize(3);
  }

  @Test
  void grantThatARenewalOvertakes_isWithdrawn_ifItCannotBeExtended() {
    delayHoldersReplies(ACQUIRE, ofMillis(1_500));
    failOnAMajority(Failure.ERROR);
    var request = holder.request();
    sim.time.advance(ofSeconds(1));
    holder.renew();
    assertThat(holder.get(request)).isInstanceOf(RequestAnswer.Queued.class);
    holder.release();
    assertThat(nodesWithKey()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 12})
  void keys_lastAsLongAsTheLeaseTime(int seconds) {
    holder.acquire(ofSeconds(seconds));
    sim.time.advance(ofSeconds(3));
    holder.renew();
    assertKeysExpireIn(ofSeconds(seconds - 3));
  }

  /** A restarted node votes again after {@code longestTtl}, so no key may last longer. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keys_neverOutlastTheTtl(boolean renewed) {
    holder.acquire(FOREVER);
    if (renewed) {
      holder.renew();
    }
    assertKeysExpireIn(TTL);
  }

  @Test
  void leaseTimeOfAWaiter_startsOnlyWhenItIsSettled_andOnlyOnce() {
    rival.acquire();
    holder.get(holder.request(ofSeconds(2)));
    rival.release();
    sim.time.advance(ofSeconds(3));
    assertThat(holder.settle(ofSeconds(2))).isEqualTo(SettleAnswer.SETTLED);
    sim.time.advance(ofSeconds(1));
    holder.settle(ofSeconds(2));
    assertKeysExpireIn(ofSeconds(1));
  }

  private void failOnAMajority(Failure failure) {
    for (int node = 1; node < 3; node++) {
      failure.inject(holder.route(node), EXTEND);
    }
  }

  private void assertKeysExpireIn(Duration time) {
    sim.time.advance(time);
    assertThat(nodesWithKey()).hasSize(3);
    sim.time.advance(ofMillis(2));
    assertThat(nodesWithKey()).isEmpty();
  }
}
