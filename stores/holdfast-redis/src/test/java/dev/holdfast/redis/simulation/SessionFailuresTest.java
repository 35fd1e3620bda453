package dev.holdfast.redis.simulation;

import static dev.holdfast.redis.simulation.SimulatedSession.LOCK;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.SessionLog.Event;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a session reports when a command fails, or when it reconnects (S1, S3, S4). */
class SessionFailuresTest extends NativeScenario {

  private SimulatedSession holder;
  private Route route;

  @BeforeEach
  void openSession() {
    holder = open("longestTtl=0s");
    route = holder.route(0);
  }

  enum Failure {
    ERROR,
    STALE_CONNECTION,
    DISCONNECTED
  }

  @ParameterizedTest
  @EnumSource
  void commandThatWasNotApplied_fails(Failure failure) {
    holder.acquire();
    switch (failure) {
      case ERROR -> route.intercept("", Route.Interceptor.REJECT);
      case STALE_CONNECTION -> route.intercept("", command -> "stale");
      case DISCONNECTED -> route.cut(FOREVER);
    }
    List<Runnable> calls =
        List.of(
            holder::tryAcquire,
            holder::renew,
            () -> holder.settle(TTL),
            () -> holder.extendLeaseTime(TTL),
            () -> holder.holdAtLeast(TTL),
            () -> holder.get(holder.session.shrink(LOCK, holder.id, 1)),
            holder::release,
            () -> holder.get(holder.session.close()));
    assertThat(calls)
        .allSatisfy(call -> assertThatThrownBy(call::run).isInstanceOf(HoldfastException.class));
  }

  static Stream<Arguments> callsOfAnExpiredSession() {
    return Stream.of(
        call("renewal", SimulatedSession::renew, RenewAnswer.GONE),
        call("request", it -> it.get(it.request()), new RequestAnswer.Gone()),
        call("lease time", it -> it.settle(TTL), SettleAnswer.NOT_HOLDING),
        call("extension", it -> it.extendLeaseTime(TTL), HoldAnswer.NOT_HOLDING),
        call("minimum hold", it -> it.holdAtLeast(TTL), HoldAnswer.NOT_HOLDING),
        call(
            "downgrade", it -> it.get(it.session.shrink(LOCK, it.id, 1)), ShrinkAnswer.NOT_HOLDING),
        call("release", SimulatedSession::release, Outcome.GONE));
  }

  private static Arguments call(String name, Function<SimulatedSession, ?> call, Object answer) {
    return Arguments.argumentSet(name, call, answer);
  }

  @ParameterizedTest
  @MethodSource("callsOfAnExpiredSession")
  void expiredSession_isReportedByAnyCall(Function<SimulatedSession, ?> call, Object answer) {
    holder.acquire();
    sim.time.advance(TTL.plusMillis(1));
    open("longestTtl=0s").acquire();
    assertThat(call.apply(holder)).as("the server's answer").isEqualTo(answer);
    assertThat(holder.log.events()).containsExactly(new Event.Gone());
    assertThat(call.apply(holder)).as("the client's own answer").isEqualTo(answer);
  }

  @Test
  void renewal_reportsExactlyTheLocksThatAreGone() {
    holder.acquire(ofSeconds(1));
    Request kept = SimulatedSession.attempt("kept", "other");
    holder.get(holder.session.request(kept));
    holder.log.setKnown(
        new Known(kept.id(), kept.resource(), true), new Known(holder.id, LOCK, true));
    sim.time.advance(ofSeconds(2));
    open("longestTtl=0s").acquire();
    holder.renew();
    assertThat(holder.log.events()).containsExactly(new Event.Missing(Set.of(holder.id)));
  }

  @Test
  void failedRelease_doesNotHideALossFromItsRepetition() {
    holder.acquire(ofSeconds(1));
    sim.time.advance(ofSeconds(2));
    open("longestTtl=0s").acquire();
    route.interceptOnce(RELEASE, Route.Interceptor.REJECT);
    assertThatThrownBy(holder::release).isInstanceOf(HoldfastException.class);
    assertThat(holder.release()).isEqualTo(Outcome.NOT_HOLDING);
  }

  @Test
  void repeatedChangeOfPermitsThatTheServerHasForgotten_isNotAppliedAgain() {
    ResourceId semaphore = new ResourceId(ResourceKind.SEMAPHORE, "s");
    List<PermitsChange> changes =
        IntStream.range(0, PermitsChange.REMEMBERED + 2)
            .mapToObj(i ->
                new PermitsChange(
                    new RequestId("c" + i), semaphore, i == 0 ? Action.SET : Action.ADD, 1))
            .toList();
    changes.forEach(change -> holder.get(holder.session.changePermits(change)));
    var repeated = holder.session.changePermits(changes.get(1).again(ofSeconds(1)));
    assertThat(holder.get(repeated).outcome()).isEqualTo(PermitsAnswer.Outcome.UNKNOWN);
  }

  @Test
  void sessionThatTheServerDidNotOpen_fails() {
    route.intercept("open-session", Route.Interceptor.REJECT);
    var opening = holder.store.openSession(0, TTL, new SessionLog());
    assertThatThrownBy(() -> holder.get(opening)).isInstanceOf(HoldfastException.class);
  }

  @Test
  void reconnectAfterTheTtl_endsTheSession() {
    route.cut(TTL);
    sim.time.advance(TTL.plusSeconds(5));
    assertThat(holder.log.events()).containsExactly(new Event.Detached(), new Event.Gone());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reconnectWhoseRenewalFails_doesNotAttach(boolean stale) {
    route.intercept(RENEW, stale ? renewal -> "stale" : Route.Interceptor.REJECT);
    route.cut(Duration.ZERO);
    assertAttachesOnlyOnceHealed();
  }

  @ParameterizedTest
  @ValueSource(strings = {"open-session", MOVE, "close-session"})
  void recoveryWithAFailedStep_doesNotAttach_andIsRepeated(String script) {
    holder.acquire();
    route.intercept(script, Route.Interceptor.REJECT);
    failOver(server.copyData());
    assertAttachesOnlyOnceHealed();
    assertThat(open("longestTtl=0s").tryAcquire()).isFalse();
    assertThat(holder.release()).isEqualTo(Outcome.RELEASED);
  }

  private void assertAttachesOnlyOnceHealed() {
    sim.time.advance(ofMillis(300));
    assertThat(holder.log.events()).containsExactly(new Event.Detached());
    assertThatThrownBy(holder::renew).isInstanceOf(StoreUnavailableException.class);
    route.heal();
    assertThat(holder.awaitAttached().missing()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reconnect_countsValidityFromBeforeTheServerRenewed(boolean otherServer) {
    route.delayNextReply(otherServer ? "open-session" : RENEW, ofSeconds(1));
    if (otherServer) {
      promote(server.copyData());
    }
    route.cut(Duration.ZERO);
    long sentNanos = holder.awaitAttached().sentNanos();
    assertThat(Duration.ofNanos(sim.time.nanos() - sentNanos)).isEqualTo(ofSeconds(1));
  }

  /** A primary that was demoted and promoted again keeps its run id. */
  @Test
  void sameProcessWithAnotherHistory_isCheckedForLostGrants() {
    String replica = server.copyData();
    holder.acquire();
    route.rewriteInfo = info -> info + "\nrun_id:run0";
    failOver(replica);
    assertThat(holder.awaitAttached().missing()).containsExactly(holder.id);
  }

  @Test
  void serverThatHidesItsIdentity_isCheckedForLostGrantsAtEachReconnect() {
    route.rewriteInfo = info -> "";
    route.cut(Duration.ZERO);
    holder.awaitAttached();
    String replica = server.copyData();
    holder.acquire();
    failOver(replica);
    assertThat(holder.awaitAttached().missing()).containsExactly(holder.id);
  }

  @Test
  void sessionThatIsClosedDuringARecovery_freesItsLock() {
    holder.acquire();
    route.afterNext(MOVE, () -> holder.session.close());
    failOver(server.copyData());
    sim.time.advance(ofSeconds(1));
    assertThat(open("longestTtl=0s").tryAcquire()).isTrue();
  }

  @Test
  void refusedMultiLock_releasesThePartsThatItWasGranted() {
    // An expired record makes the store request this part separately.
    open("longestTtl=0s").acquire(ofSeconds(1));
    sim.time.advance(ofSeconds(2));
    SimulatedSession rival = open("longestTtl=0s");
    rival.get(rival.session.request(SimulatedSession.attempt("rival", "second")));
    var parts =
        List.of(
            SimulatedSession.attempt("a", LOCK.name()), SimulatedSession.attempt("b", "second"));
    assertThat(holder.get(holder.session.requestTogether(parts, /* allOrNone= */ true)))
        .containsOnly(new RequestAnswer.Refused());
    assertThat(rival.tryAcquire()).isTrue();
  }

  @Test
  void multiLockPartThatAReaderHolds_isRefused() {
    holder.acquire();
    holder.get(holder.session.shrink(LOCK, holder.id, 1));
    var parts =
        List.of(SimulatedSession.attempt("a", "first"), SimulatedSession.attempt("b", LOCK.name()));
    assertThat(holder.get(holder.session.requestTogether(parts, /* allOrNone= */ true)))
        .containsOnly(new RequestAnswer.Refused());
  }
}
