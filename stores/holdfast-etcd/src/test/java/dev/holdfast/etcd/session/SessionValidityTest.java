package dev.holdfast.etcd.session;

import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.CallInterceptor.Call;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.SessionGoneException;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.EtcdProxy;
import dev.holdfast.testing.server.RawEtcd.StoredKey;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A session vouches for its leases only as far as etcd has confirmed them. */
class SessionValidityTest extends InterceptedSession {

  /** Needs an etcd lease of its own, which the session's next renewal outlasts. */
  private static final Duration JUST_OVER_THE_TTL = TTL.plusNanos(1);

  @Test
  void responseToAnEarlierRenewal_countsFromWhenThatWasSent() {
    CompletableFuture<Call> first = network.holdNext(Call::isKeepAlive);
    long beforeSend = now();
    var _ = session.renew();
    long afterSend = now();
    await(first);
    CompletableFuture<Call> second = network.holdNext(Call::isKeepAlive);
    CompletionStage<RenewAnswer> renewal = session.renew();
    await(second);

    await(first).forward();

    assertThat(await(renewal)).isEqualTo(RenewAnswer.RENEWED);
    assertThat(session.renewedFrom(now())).isBetween(beforeSend, afterSend);
    assertThat(new ConcurrencyLayoutSession(cluster, session).renewedFrom(now()))
        .isBetween(beforeSend, afterSend);
  }

  @Test
  void responseAfterTheTimeout_countsFromTheSending_andOnlyIfTheLeaseExists() {
    LeaseRenewer expired = new LeaseRenewer(cluster, Rpcs.newLeaseId());
    LeaseRenewer alive = new LeaseRenewer(cluster, session.lease());
    long start = now();
    // Both are sent first, because a timeout replaces the connection in the background.
    HeldRenewal first = holdRenewal(expired, Duration.ofMillis(400));
    HeldRenewal late = holdRenewal(alive, Duration.ofMillis(800));
    assertThatThrownBy(() -> await(first.result())).isInstanceOf(CallFailedException.class);
    first.call().forward();
    assertThatThrownBy(() -> await(late.result())).isInstanceOf(CallFailedException.class);
    long timedOut = now();

    late.call().forward();

    Waits.await("the late response").until(() -> alive.renewedFrom(now()) >= start);
    assertThat(alive.renewedFrom(now())).isLessThan(timedOut);
    assertThat(expired.renewedFrom(now())).isLessThan(start);
  }

  private record HeldRenewal(Call call, CompletableFuture<Boolean> result) {}

  private HeldRenewal holdRenewal(LeaseRenewer renewer, Duration timeout) {
    CompletableFuture<Call> call = network.holdNext(Call::isKeepAlive);
    CompletableFuture<Boolean> result = renewer.renew(timeout);
    return new HeldRenewal(await(call), result);
  }

  @Test
  void expiryThatTheWatchMisses_isReportedByTheRenewal() {
    acquire();
    network.dropWatchEvents();
    server.raw().revoke(session.lease());

    assertThat(await(session.renew())).isEqualTo(RenewAnswer.GONE);
  }

  @Test
  void expiryThatCannotBeVerified_isNoRenewal() {
    network.handleWith(call -> {
      if (call.isKeepAlive()) {
        call.forward();
      } else {
        call.fail(Status.UNAVAILABLE);
      }
    });

    assertThatThrownBy(() -> await(new LeaseRenewer(cluster, Rpcs.newLeaseId()).renew(TTL)))
        .isInstanceOf(CallFailedException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletedEntry_isReportedByTheRenewal(boolean recreated) {
    RequestId held = acquire();
    StoredKey entry = entries().get(0);
    server.raw().delete(entry.key());
    if (recreated) {
      server.raw().put(entry.key(), entry.value(), entry.lease());
    }

    await(session.renew(List.of(new Known(held, lock, true))));

    assertThat(log.events()).contains(new Event.Missing(Set.of(held)));
  }

  @Test
  void failedRead_doesNotConfirmThatAnEntryExists() {
    List<QueueEntry> own = List.of(session.grantedEntry(acquire()).orElseThrow());
    network.handleWith(call -> call.fail(Status.UNAVAILABLE));

    assertThatThrownBy(() -> await(session.entries().missing(own, session.entries().deadline())))
        .isInstanceOf(CallFailedException.class);
  }

  @Test
  void renewalBeyondAMinimumHold_succeedsOnlyOnceTheEntryLastsAsLongAsTheSession() {
    await(session.holdAtLeast(lock, acquire(), JUST_OVER_THE_TTL));
    assertThat(entries().get(0).lease()).isNotEqualTo(session.lease());

    failWrite(session::renew);

    assertThat(await(session.renew())).isEqualTo(RenewAnswer.RENEWED);
    assertThat(entries()).extracting(StoredKey::lease).containsExactly(session.lease());
  }

  @Test
  void minimumHoldWhoseResponseIsLost_doesNotShortenTheLease() {
    RequestId held = acquire();
    failWrite(() -> session.holdAtLeast(lock, held, JUST_OVER_THE_TTL)).apply();

    assertThat(await(session.renew())).isEqualTo(RenewAnswer.RENEWED);
    assertThat(entries()).extracting(StoredKey::lease).containsExactly(session.lease());
  }

  @Test
  void renewalBeyondAMinimumHold_atTheQuota_reportsTheLoss() {
    RequestId held = acquire();
    await(session.holdAtLeast(lock, held, JUST_OVER_THE_TTL));
    refusePuts();

    assertThat(await(session.renew())).isEqualTo(RenewAnswer.RENEWED);
    assertThat(log.events()).contains(new Event.Missing(Set.of(held)));
  }

  @Test
  void entryThatARestoreBringsBack_endsTheSession() {
    RequestId released = acquire();
    StoredKey backup = entries().get(0);
    await(session.release(lock, released));
    server.raw().put(backup.key(), backup.value(), backup.lease());

    assertThat(await(session.request(newRequest()))).isEqualTo(new RequestAnswer.Gone());
  }

  @Test
  void revisionThatGoesBack_endsTheSession() {
    CompletableFuture<TxnResult> earlier = cluster.call(Rpcs.read(Op.get("hf/unused")));
    await(earlier);
    acquire();

    assertThatThrownBy(() -> await(session.entries().epoch().unlessRestored(() -> earlier)))
        .isInstanceOf(SessionGoneException.class);
  }

  @Test
  void grpcProxy_whichCannotRenewSafely_getsNoSession() throws Exception {
    try (EtcdProxy proxy = EtcdProxy.start("grpc-proxy", server);
        LockClient client =
            LockClient.connect(
                "etcd://" + proxy.hostAndPort() + "?timeout=30s&connectTimeout=1m")) {
      assertThatThrownBy(client.lock(lock.name())::tryLock)
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("grpc-proxy");
    }
  }

  private long now() {
    return cluster.context().time().nanos();
  }
}
