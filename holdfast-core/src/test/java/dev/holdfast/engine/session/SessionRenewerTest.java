package dev.holdfast.engine.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests the timing of renewal attempts, with responses that the test controls. */
class SessionRenewerTest {

  private static final Known HELD_LOCK =
      new Known(new RequestId("r"), new ResourceId(ResourceKind.LOCK, "k"), true);

  private final ManualTime time = new ManualTime();
  private final FakeSession session = new FakeSession();
  private final List<Long> renewedSendTimes = new ArrayList<>();
  private int goneCount;

  private SessionRenewer newRenewer() {
    EngineContext context =
        new EngineContext(
            new StubStore(),
            time,
            time,
            new Callbacks(Runnable::run, Runnable::run, time, List.of()));
    return new SessionRenewer(
        context,
        session,
        new SessionRenewer.Listener() {
          @Override
          public void onRenewed(long sentNanos, long sentWallMillis) {
            renewedSendTimes.add(sentNanos);
          }

          @Override
          public void onGone() {
            goneCount++;
          }
        },
        () -> List.of(HELD_LOCK));
  }

  @Test
  void successfulRenewal_isRepeatedEveryThirdOfTheTtl() {
    newRenewer().start();
    for (int period = 1; period <= 5; period++) {
      time.advance(Duration.ofSeconds(10));
      assertThat(session.renewals).hasSize(period);
      session.lastRenewal().complete(RenewAnswer.RENEWED);
    }
    assertThat(renewedSendTimes).hasSize(5);
  }

  @Test
  void minimumTtl_isAlsoRenewedEveryThirdOfTtl() {
    session.ttl = Duration.ofMillis(500);
    newRenewer().start();
    for (int period = 1; period <= 30; period++) {
      time.advance(session.ttl.dividedBy(3));
      assertThat(session.renewals).hasSize(period);
      session.lastRenewal().complete(RenewAnswer.RENEWED);
    }
    assertThat(renewedSendTimes).hasSize(30);
  }

  @Test
  void lateResponse_nextPeriodCountsFromTheSendTime() {
    newRenewer().start();
    time.advance(Duration.ofSeconds(10));
    time.advance(Duration.ofSeconds(4));
    session.lastRenewal().complete(RenewAnswer.RENEWED);
    time.advance(Duration.ofSeconds(6));
    assertThat(session.renewals).hasSize(2);
  }

  @Test
  void failedRenewal_isRetriedQuicklyAndIndefinitely() {
    newRenewer().start();
    time.advance(Duration.ofSeconds(10));
    for (int failure = 0; failure < 12; failure++) {
      session
          .lastRenewal()
          .completeExceptionally(
              new StoreUnavailableException("injected failure", "", "test", null));
      time.advance(Duration.ofSeconds(1));
    }
    assertThat(session.renewals).hasSize(13);
    session.lastRenewal().complete(RenewAnswer.RENEWED);
    assertThat(renewedSendTimes).hasSize(1);
    assertThat(goneCount).isZero();
  }

  @Test
  void firstAttemptOfAPeriod_verifiesHeldLocks_retriesDoNot() {
    newRenewer().start();
    time.advance(Duration.ofSeconds(10));
    session
        .lastRenewal()
        .completeExceptionally(new StoreUnavailableException("injected failure", "", "t", null));
    time.advance(Duration.ofSeconds(1));
    time.advance(Duration.ofSeconds(5));
    assertThat(session.verifiedLocksPerRenewal)
        .containsExactly(List.of(HELD_LOCK), List.of(), List.of());
    session.renewals.get(1).complete(RenewAnswer.RENEWED);
    session.lastRenewal().complete(RenewAnswer.RENEWED);
    time.advance(Duration.ofSeconds(10));
    assertThat(session.verifiedLocksPerRenewal).last().isEqualTo(List.of(HELD_LOCK));
  }

  @Test
  void noResponse_secondAttemptIsSentAndRenewsTheSession() {
    newRenewer().start();
    time.advance(Duration.ofSeconds(10));
    time.advance(Duration.ofSeconds(5));
    assertThat(session.renewals).hasSize(2);
    session.lastRenewal().complete(RenewAnswer.RENEWED);
    assertThat(renewedSendTimes).containsExactly(time.nanos());
  }

  @Test
  void sessionGone_isReportedOnce() {
    SessionRenewer renewer = newRenewer();
    renewer.start();
    time.advance(Duration.ofSeconds(10));
    session.lastRenewal().complete(RenewAnswer.GONE);
    renewer.stop();
    time.advance(Duration.ofMinutes(5));
    assertThat(goneCount).isEqualTo(1);
    assertThat(session.renewals).hasSize(1);
  }

  @Test
  void stop_leavesNoTimerAndIgnoresLateResponses() {
    SessionRenewer renewer = newRenewer();
    renewer.start();
    time.advance(Duration.ofSeconds(10));
    renewer.stop();
    session.lastRenewal().complete(RenewAnswer.RENEWED);
    assertThat(time.timerCount()).isZero();
    assertThat(renewedSendTimes).isEmpty();
  }

  @Test
  void renewNow_withAnAttemptInFlight_sendsNothing() {
    SessionRenewer renewer = newRenewer();
    renewer.start();
    renewer.renewNow();
    renewer.renewNow();
    assertThat(session.renewals).hasSize(1);
  }

  /** A session whose renewals the test completes. */
  private static final class FakeSession implements StoreSession {
    Duration ttl = Duration.ofSeconds(30);

    private final List<CompletableFuture<RenewAnswer>> renewals = new ArrayList<>();
    private final List<List<Known>> verifiedLocksPerRenewal = new ArrayList<>();

    CompletableFuture<RenewAnswer> lastRenewal() {
      return renewals.get(renewals.size() - 1);
    }

    @Override
    public String id() {
      return "test";
    }

    @Override
    public Duration ttl() {
      return ttl;
    }

    @Override
    public CompletionStage<RenewAnswer> renew(List<Known> held) {
      verifiedLocksPerRenewal.add(held);
      CompletableFuture<RenewAnswer> answer = new CompletableFuture<>();
      renewals.add(answer);
      return answer;
    }

    @Override
    public CompletionStage<RequestAnswer> request(Request request) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<LatchAnswer> latch(LatchRequest request) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<HoldAnswer> extendLeaseTime(
        ResourceId resource, RequestId id, Duration leaseTime) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<SettleAnswer> settle(
        ResourceId resource, RequestId id, Duration leaseTime) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<Void> acknowledge(RequestId id) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<Void> close() {
      throw new AssertionError("unexpected call");
    }
  }
}
