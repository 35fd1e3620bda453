package dev.holdfast.etcd.session;

import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.etcd.connection.CallInterceptor.Call;
import dev.holdfast.etcd.layout.LatchKeys;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.tck.fixture.TestLatch;
import dev.holdfast.testing.server.RawEtcd.StoredKey;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A write that has failed for its caller can still reach etcd, after later ones. */
class LateWriteTest extends InterceptedSession {

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "INTERNAL", "UNKNOWN"})
  void requestAfterItsRelease_createsNoEntry(Status.Code failure) {
    Request request = newRequest();
    Call late = failWrite(failure.toStatus(), () -> session.request(request));
    await(session.release(lock, request.id()));

    late.apply();

    assertThat(entries()).isEmpty();
  }

  @Test
  void multiLockRequestAfterItsRelease_createsNoEntry() {
    Request request = newRequest();
    Call late = failWrite(() -> session.requestTogether(List.of(request), true));
    await(session.release(lock, request.id()));

    late.apply();

    assertThat(entries()).isEmpty();
  }

  @Test
  void requestAfterAReleaseThatHadToBeRepeated_createsNoEntry() {
    Request request = newRequest();
    Call late = failWrite(() -> session.request(request));
    failWrite(() -> session.release(lock, request.id()));
    await(session.release(lock, request.id()));

    late.apply();

    assertThat(entries()).isEmpty();
  }

  @Test
  void releaseAndDowngrade_doNotAffectTheNextHolderOfTheSameKey() {
    RequestId first = acquire();
    String key = entries().get(0).key();
    Call downgrade = failWrite(() -> session.shrink(lock, first, 1));
    Call release = failWrite(() -> session.release(lock, first));
    await(session.release(lock, first));
    acquire();
    List<StoredKey> next = entries();

    downgrade.apply();
    release.apply();

    assertThat(entries()).isEqualTo(next).extracting(StoredKey::key).containsExactly(key);
  }

  @Test
  void minimumHoldAfterTheRelease_createsNoEntry() {
    RequestId held = acquire();
    Call late = failWrite(() -> session.holdAtLeast(lock, held, TTL));
    await(session.release(lock, held));

    late.apply();

    assertThat(entries()).isEmpty();
  }

  @Test
  void expiryOfAnEntryThatHasChanged_deletesNothing() {
    RequestId held = acquire();
    QueueEntry seen = session.grantedEntry(held).orElseThrow();
    await(session.settle(lock, held, TTL));

    assertThat(await(session.entries().deleteIfUnchanged(seen, session.entries().deadline())))
        .isFalse();
    assertThat(entries()).hasSize(1);
  }

  @Test
  void latchWrites_neitherRegisterACancelledWaiterNorRestartADeletedRound() {
    ResourceId latch = new ResourceId(ResourceKind.LATCH, lock.name());
    LatchKeys keys = cluster.keys().latch(latch);
    LatchRequest set = new LatchRequest.SetCount(newId(), latch, 0, 1);
    Call lateSet = failWrite(() -> session.latch(set));
    long round = TestLatch.assertApplied(await(session.latch(set))).round();
    RequestId waiter = newId();
    Call lateAwait = failWrite(() -> session.latch(new LatchRequest.Await(waiter, latch)));

    await(session.release(latch, waiter));
    lateAwait.apply();
    assertThat(server.raw().keys(keys.waiterKey(waiter))).isEmpty();

    await(session.latch(new LatchRequest.Delete(newId(), latch, round)));
    lateSet.apply();
    assertThat(server.raw().keys(keys.stateKey())).isEmpty();
  }

  @Test
  void release_worksAtTheQuota_whereLateWritesCannotBeFencedOff() {
    RequestId held = acquire();
    failWrite(() -> session.request(newRequest()));
    refusePuts();

    await(session.release(lock, held));

    assertThat(entries()).isEmpty();
  }

  @Test
  void releaseDuringAnotherCallsFailingFence_isNotConfirmed() {
    Request request = newRequest();
    failWrite(() -> session.request(request));
    CompletableFuture<Call> fence = network.holdNext(Call::isWrite);
    var _ = session.request(newRequest());
    await(fence);

    var release = session.release(lock, request.id());
    await(fence).fail(Status.UNAVAILABLE);

    assertThatThrownBy(() -> await(release)).isInstanceOf(StoreUnavailableException.class);
  }

  @Test
  void firstAttempt_isFencedOff_beforeTheRetryThatAClusterAllows() {
    String key = session.keyOf(lock, newId());
    String sessionKey = cluster.keys().session(session.lease());
    CompletableFuture<Call> first = network.holdNext(Call::isWrite);
    var written =
        session
            .entries()
            .epoch()
            .write(
                epoch -> Rpcs.onlyIf(Compare.modifiedAt(sessionKey, epoch), Op.put(key, "entry")),
                2,
                session.entries().deadline());
    await(first).fail(Status.UNAVAILABLE);
    assertThat(await(written).succeeded()).isTrue();
    server.raw().delete(key);

    await(first).apply();

    assertThat(entries()).isEmpty();
  }

  @Test
  void releaseAtTheQuota_doesNotAffectTheNextHolderOfTheSameKey() {
    RequestId held = acquire();
    failWrite(() -> session.request(newRequest()));
    CompletableFuture<Call> deletion = new CompletableFuture<>();
    refusePuts(call -> {
      if (call.isWrite()) {
        deletion.complete(call);
      }
      call.forward();
    });
    await(session.release(lock, held));
    network.handleWith(Call::forward);
    acquire();

    await(deletion).apply();

    assertThat(entries()).hasSize(1);
  }

  @Test
  void changeOfPermits_doesNotRecreateADeletedSemaphore() {
    await(changePermits(Action.SET, 1));
    Call late = failWrite(() -> changePermits(Action.ADD, 1));
    await(changePermits(Action.DELETE, 0));

    late.apply();

    assertThat(server.raw().keys(cluster.keys().rangeOf(semaphore()).first())).isEmpty();
  }
}
