package dev.holdfast.redis.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.HoldfastException;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.tck.fixture.SessionLog.Event;
import io.lettuce.core.RedisNoScriptException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** With {@code minReplicas}, a write counts only once the primary's replicas have confirmed it. */
class ReplicaConfirmationTest extends NativeScenario {

  private SimulatedSession holder;
  private SimulatedSession rival;
  private Route route;

  enum Failure {
    LAGGING_REPLICA,
    NO_REPLICA,
    WAIT_REJECTED,
    MARKER_REJECTED,
    INFO_REJECTED,
    WAIT_CONNECTION_CLOSED,
    PRIMARY_DEMOTED,
    OTHER_REPLICATION_STREAM
  }

  @BeforeEach
  void openSessions() {
    holder = open("minReplicas=1&minReplicasTimeout=500ms");
    rival = open("");
    route = holder.route(0);
  }

  private void inject(Failure failure) {
    switch (failure) {
      case LAGGING_REPLICA -> route.replicaLag = FOREVER;
      case NO_REPLICA -> route.rewriteInfo = info -> info;
      case WAIT_REJECTED -> route.intercept("WAIT", Route.Interceptor.REJECT);
      case MARKER_REJECTED -> route.intercept("mark-write", Route.Interceptor.REJECT);
      case INFO_REJECTED -> route.intercept("INFO", Route.Interceptor.REJECT);
      case WAIT_CONNECTION_CLOSED ->
          route.afterNext("WAIT", () -> route.connections.get(1).close());
      case PRIMARY_DEMOTED -> route.intercept("INFO", info -> info.get() + "\nrole:slave");
      case OTHER_REPLICATION_STREAM -> server.changeReplicationId();
    }
  }

  @ParameterizedTest
  @EnumSource
  void unconfirmedGrant_fails(Failure failure) {
    inject(failure);
    assertFails(holder::tryAcquire);
  }

  @ParameterizedTest
  @EnumSource
  void unconfirmedRenewal_fails(Failure failure) {
    holder.acquire();
    inject(failure);
    assertFails(holder::renew);
  }

  @ParameterizedTest
  @EnumSource(names = {"LAGGING_REPLICA", "WAIT_REJECTED"})
  void unconfirmedExtension_minimumHold_andFloor_fail(Failure failure) {
    long sequence = holder.acquire(ofSeconds(10));
    inject(failure);
    assertFails(() -> holder.extendLeaseTime(TTL));
    assertFails(() -> holder.extendInABatch(TTL));
    assertFails(() -> holder.holdAtLeast(TTL));
    assertFails(() -> holder.get(holder.store.raiseSequences(sequence)));
  }

  @ParameterizedTest
  @EnumSource(names = {"LAGGING_REPLICA", "WAIT_REJECTED"})
  void unconfirmedGrant_failsAgainWhenItsRequestIsRepeated(Failure failure) {
    inject(failure);
    assertFails(holder::tryAcquire);
    assertFails(holder::tryAcquire);
  }

  @Test
  void secondGrantOfARequest_needsItsOwnConfirmation() {
    holder.acquire(ofSeconds(1));
    sim.time.advance(ofSeconds(2));
    inject(Failure.LAGGING_REPLICA);
    assertFails(holder::tryAcquire);
  }

  @Test
  void grantThatTooFewReplicasConfirm_isReleased() {
    SimulatedSession needsTwo = open("minReplicas=2");
    needsTwo.route(0).intercept("INFO", info -> info.get() + "\nslave1:port=2,state=online,lag=0");
    needsTwo.route(0).latency = ofMillis(100);
    assertFails(needsTwo::tryAcquire);
    assertThat(rival.tryAcquire()).isTrue();
  }

  @Test
  void unconfirmedGrant_fails_evenIfItsReleaseFails() {
    inject(Failure.LAGGING_REPLICA);
    route.intercept(RELEASE, Route.Interceptor.REJECT);
    assertThatThrownBy(holder::tryAcquire).hasMessageContaining("minReplicas=1");
  }

  @Test
  void grantThatIsBeingReleased_isNotReturnedToARepeatedRequest() {
    inject(Failure.LAGGING_REPLICA);
    var first = holder.request();
    sim.time.advance(ofMillis(300));
    route.heal();
    var repeated = holder.request();
    assertFails(() -> holder.get(first));
    assertFails(() -> holder.get(repeated));
  }

  @Test
  void confirmedGrant_isNotReleasedWhenASecondConfirmationFails() {
    route.afterNext("WAIT", () -> inject(Failure.LAGGING_REPLICA));
    var first = holder.request();
    assertThat(holder.acquire()).isEqualTo(holder.sequenceOf(first));
    assertThat(rival.tryAcquire()).isFalse();
  }

  @Test
  void waitThatWasSentBeforeAGrant_doesNotConfirmIt() {
    route.replicaLag = ofMillis(400);
    var renewal = holder.session.renew();
    sim.time.runDueTasks();
    inject(Failure.LAGGING_REPLICA);
    assertFails(holder::tryAcquire);
    assertThat(holder.get(renewal)).isEqualTo(RenewAnswer.RENEWED);
  }

  /** {@code WAIT} covers only the earlier writes of its own connection. */
  @Test
  void waitThatOvertakesItsMarker_confirmsNothing() {
    holder.renew();
    route.latency = ofMillis(10);
    route.interceptOnce("mark-write", marker -> new RedisNoScriptException("NOSCRIPT"));
    route.afterNext("WAIT", () -> inject(Failure.LAGGING_REPLICA));
    assertFails(holder::tryAcquire);
  }

  @Test
  void replicasOfAnotherServer_confirmNothing() {
    promote(server.copyData());
    assertFails(holder::tryAcquire);
  }

  @Test
  void refusedWaitConnection_failsTheGrant() {
    route.refuseConnections(FOREVER);
    assertFails(holder::tryAcquire);
  }

  @ParameterizedTest
  @EnumSource(names = {"LAGGING_REPLICA", "WAIT_REJECTED"})
  void unconfirmedHandoff_isNotReportedAsAGrant(Failure failure) {
    rival.acquire();
    holder.enqueue();
    inject(failure);
    rival.release();
    sim.time.advance(ofSeconds(1));
    assertThat(holder.log.events()).containsExactly(new Event.Refused(holder.id));
  }

  @Test
  void confirmedHandoff_isReported() {
    rival.acquire();
    holder.enqueue();
    rival.release();
    assertThat(holder.log.grants()).hasSize(1);
  }

  @Test
  void confirmationThatFollowsACancellation_isReleased_untilThatSucceeds() {
    recreateACancelledRequest();
    holder.renew();
    assertThat(rival.tryAcquire()).isTrue();
    assertThat(holder.log.grants()).isEmpty();
  }

  @Test
  void cancelledRequestThatIsSentAgain_isNotReleasedInTheBackground() {
    recreateACancelledRequest();
    holder.acquire();
    holder.renew();
    assertThat(rival.tryAcquire()).isFalse();
  }

  /** A handoff is confirmed by repeating its request, which can re-create a cancelled one. */
  private void recreateACancelledRequest() {
    rival.acquire();
    holder.enqueue();
    route.interceptOnce(
        ACQUIRE,
        request -> {
          route.stall(ofMillis(100));
          return new RedisNoScriptException("NOSCRIPT");
        });
    rival.release();
    route.afterNext(RELEASE, () -> route.interceptOnce(RELEASE, Route.Interceptor.REJECT));
    holder.release();
    assertThat(rival.tryAcquire()).isFalse();
  }

  @Test
  void reconnect_countsValidityFromTheSendingOfTheLastConfirmedRenewal() {
    sim.time.advance(ofSeconds(1));
    long sentNanos = sim.time.nanos();
    route.delayNextReply(RENEW, ofMillis(100));
    holder.renew();
    inject(Failure.LAGGING_REPLICA);
    assertFails(holder::renew);
    route.cut(Duration.ZERO);
    assertThat(holder.awaitAttached().sentNanos()).isEqualTo(sentNanos);
  }

  @Test
  void multiLocks_areNotTakenInOneUnconfirmedCall() {
    assertThat(holder.store.takesTogether()).isFalse();
  }

  private static void assertFails(Runnable call) {
    assertThatThrownBy(call::run).isInstanceOf(HoldfastException.class);
  }
}
