package dev.holdfast.etcd.session;

import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.etcd.connection.CallInterceptor.Call;
import dev.holdfast.etcd.layout.LatchKeys;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.tck.fixture.TestLatch;
import dev.holdfast.testing.server.RawEtcd.StoredKey;
import io.grpc.Status;
import java.util.List;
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
}
