package dev.holdfast.redis.simulation;

import static dev.holdfast.redis.simulation.SimulatedSession.NAME;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.SettleAnswer;
import io.lettuce.core.RedisNoScriptException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Redlock deletes the keys of an ended request, and only those (S4, L3). */
class RedlockReleaseTest extends RedlockScenario {

  @BeforeEach
  void startThreeNodes() {
    start(3);
  }

  @ParameterizedTest
  @EnumSource
  void attemptWithoutAQuorum_leavesNoKey(Failure failure) {
    failure.inject(holder.route(1), ACQUIRE);
    failure.inject(holder.route(2), ACQUIRE);
    assertThatThrownBy(holder::tryAcquire).hasMessageContaining("no quorum");
    sim.time.advance(ofSeconds(5));
    assertThat(nodesWithKey()).isEmpty();
  }

  @Test
  void cancellationDuringAnAttempt_leavesNoKey_andGrantsNothing() {
    delayHoldersReplies(ACQUIRE, ofSeconds(1));
    var request = holder.request();
    sim.time.runDueTasks();
    assertCancels(request);
  }

  @Test
  void cancellationDuringTheExtensionOfAGrant_leavesNoKey_andGrantsNothing() {
    delayHoldersReplies(ACQUIRE, ofMillis(1_500));
    delayHoldersReplies(EXTEND, ofSeconds(1));
    var request = holder.request();
    sim.time.advance(ofSeconds(1));
    holder.renew();
    sim.time.advance(ofSeconds(1));
    assertCancels(request);
  }

  private void assertCancels(CompletionStage<RequestAnswer> request) {
    assertThat(nodesWithKey()).hasSize(3);
    holder.release();
    assertThat(holder.get(request)).isInstanceOf(RequestAnswer.Refused.class);
    sim.time.advance(ofSeconds(2));
    assertThat(nodesWithKey()).isEmpty();
    assertThat(holder.log.grants()).isEmpty();
  }

  @Test
  void cancelledWaiter_makesNoFurtherAttempt() {
    rival.acquire();
    holder.enqueue();
    holder.release();
    rival.release();
    sim.time.advance(ofSeconds(5));
    assertThat(nodesWithKey()).isEmpty();
  }

  @Test
  void repeatedRequest_getsTheSameGrant() {
    var first = holder.request();
    long sequence = holder.acquire();
    assertThat(holder.sequenceOf(first)).isEqualTo(sequence);
    assertThat(holder.acquire()).isEqualTo(sequence);
  }

  @Test
  void releaseThatAMinorityConfirms_fails_andCanBeRepeated() {
    holder.acquire();
    Failure.ERROR.inject(holder.route(1), RELEASE);
    Failure.ERROR.inject(holder.route(2), RELEASE);
    assertThatThrownBy(holder::release).hasMessageContaining("no quorum");
    assertThat(holder.release()).isEqualTo(Outcome.RELEASED);
    assertThat(nodesWithKey()).isEmpty();
  }

  @Test
  void failedDeletion_isRepeatedOnTheNextConnection() {
    holder.acquire();
    Failure.ERROR.inject(holder.route(2), RELEASE);
    holder.release();
    holder.route(2).cut(Duration.ZERO);
    sim.time.advance(ofSeconds(1));
    assertThat(nodesWithKey()).isEmpty();
  }

  @Test
  void lateDeletion_sparesTheKeyOfALaterAttempt() {
    IntStream.of(0, 1).forEach(this::setForeignKey);
    List<Supplier<Object>> late = new ArrayList<>();
    holder
        .route(2)
        .interceptOnce(
            RELEASE,
            deletion -> {
              late.add(deletion);
              return deletion.get();
            });
    holder.enqueue();
    node(1).delete(NAME);
    holder.acquire();
    assertThat(late.get(0).get()).isEqualTo("other");
  }

  @Test
  void release_deletesAKeyThatARenewalHasAdded() {
    setForeignKey(2);
    holder.route(0).stall(ofMillis(1));
    holder.acquire();
    node(2).delete(NAME);
    holder.renew();
    assertThat(nodesWithKey()).hasSize(3);
    holder.release();
    assertThat(nodesWithKey()).isEmpty();
  }

  /** After {@code NOSCRIPT}, the restoration is resent behind the release. */
  @Test
  void releaseThatOvertakesARestoration_leavesNoKey() {
    holder.acquire();
    node(2).delete(NAME);
    Route route = holder.route(2);
    route.afterNext(
        EXTEND,
        () ->
            route.interceptOnce(
                EXTEND,
                restoration -> {
                  route.stall(ofMillis(100));
                  return new RedisNoScriptException("NOSCRIPT No matching script");
                }));
    holder.renew();
    holder.release();
    sim.time.advance(ofSeconds(1));
    assertThat(nodesWithKey()).isEmpty();
  }

  @Test
  void releaseOfOverwrittenKeys_reportsTheLoss_andKeepsThem() {
    holder.acquire();
    IntStream.of(1, 2).forEach(this::setForeignKey);
    assertThat(holder.release()).isEqualTo(Outcome.NOT_HOLDING);
    assertThat(nodesWithKey()).containsExactly(1, 2);
  }

  /** The engine sends no release after this answer. */
  @Test
  void leaseTimeOfALostLease_deletesTheRemainingKey() {
    holder.acquire();
    IntStream.of(1, 2).forEach(node -> node(node).delete(NAME));
    assertThat(holder.settle(ofSeconds(5))).isEqualTo(SettleAnswer.NOT_HOLDING);
    assertThat(nodesWithKey()).isEmpty();
  }

  @Test
  void closedSession_leavesNoKey() {
    holder.acquire();
    holder.get(holder.session.close());
    assertThat(nodesWithKey()).isEmpty();
  }
}
