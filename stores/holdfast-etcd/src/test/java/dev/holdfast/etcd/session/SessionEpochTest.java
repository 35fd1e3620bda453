package dev.holdfast.etcd.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.EtcdErrors;
import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.etcd.entry.EtcdEntryStore;
import dev.holdfast.etcd.latch.Latches;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer.Gone;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.ordered.PendingReleases;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The session epoch fences off delayed transactions. The epoch is the revision of the session's
 * key, which each request's transaction checks. When a request's outcome is unknown, the epoch is
 * marked <i>in doubt</i> and is then raised, so that the request fails if it arrives late.
 */
class SessionEpochTest {

  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "late");

  private EtcdServer server;
  private TimerThread timer;
  private Cluster cluster;
  private EtcdSession session;

  @BeforeEach
  void open() {
    server = EtcdServer.start();
    timer = new TimerThread("holdfast-fence");
    EtcdOptions options = EtcdOptions.of(StoreAddress.parse(server.uri()));
    EtcdErrors errors = new EtcdErrors(options);
    StoreContext context = new StoreContext("fence", "host", 1, new SystemTime(), timer);
    cluster = new Cluster(options, errors, context);
    // Warms up the connection, because the first call is slow on a busy machine.
    TestSession.await(cluster.check("hf/"));
    session =
        (EtcdSession)
            TestSession.await(
                new SessionOpener(cluster, new PendingReleases())
                    .open(Duration.ofSeconds(30), new SessionLog()));
  }

  @AfterEach
  void close() {
    TestSession.await(cluster.close());
    timer.close();
    server.close();
  }

  private long epoch() {
    return TestSession.await(session.entries().epoch().current(cluster.rpcClient().deadline()));
  }

  /**
   * Builds the transaction that enqueues a request, to simulate one that the network has delayed.
   */
  private Rpc<TxnResult> delayedEnqueue(RequestId id, long epoch) {
    String key = session.entries().slots().assign(LOCK, id);
    return Rpcs.txn(
        List.of(
            Compare.modifiedAt(cluster.keys().session(session.lease()), epoch),
            Compare.absent(key)),
        List.of(Op.put(key, "late", session.lease())),
        List.of());
  }

  private static Request request(RequestId id) {
    return new Request(id, LOCK, true, false, Optional.empty(), "", "");
  }

  @Test
  void requestDelayedPastItsRelease_createsNoEntry() {
    RequestId id = new RequestId("r1");
    long epochAtSend = epoch();
    session.entries().epoch().markInDoubt(epochAtSend);

    assertThat(TestSession.await(session.release(LOCK, id)).outcome())
        .isEqualTo(Outcome.NOT_HOLDING);
    TxnResult delayedResult =
        TestSession.await(
            cluster
                .rpcClient()
                .callOnce(delayedEnqueue(id, epochAtSend), cluster.rpcClient().deadline()));

    assertThat(delayedResult.succeeded()).isFalse();
    assertThat(server.raw().keys("hf/lock/")).isEmpty();
    assertThat(epoch()).isGreaterThan(epochAtSend);
  }

  @Test
  void epochInDoubt_laterRequestsUseTheNewEpoch() {
    session.entries().epoch().markInDoubt(epoch());
    assertThat(TestSession.await(session.request(request(new RequestId("r1")))))
        .isInstanceOf(Granted.class);
    session.entries().epoch().markInDoubt(epoch());
    assertThat(TestSession.await(session.release(LOCK, new RequestId("r1"))).outcome())
        .isEqualTo(Outcome.RELEASED);
  }

  @Test
  void markingAnOldEpochInDoubt_hasNoEffect() {
    long first = epoch();
    session.entries().epoch().markInDoubt(first);
    long second = epoch();
    session.entries().epoch().markInDoubt(first);
    assertThat(epoch()).isEqualTo(second);
  }

  @Test
  void expiredSession_isDetectedWhenTheEpochIsRaised() {
    session.entries().epoch().markInDoubt(epoch());
    server.raw().revoke(session.lease());
    assertThat(TestSession.await(session.request(request(new RequestId("r1")))))
        .isEqualTo(new Gone());
  }

  /**
   * The response to a request may arrive before the watch reports the session's expiry. {@code
   * Gone} means that the session has ended.
   */
  @Test
  void expiredSession_isDetectedBySingleAndMultiLockRequests() {
    EtcdSession single = sessionWithoutWatch();
    EtcdSession batch = sessionWithoutWatch();
    server.raw().revoke(session.lease());
    Request request = request(new RequestId("r1"));
    assertThat(TestSession.await(single.request(request))).isEqualTo(new Gone());
    assertThat(TestSession.await(batch.requestTogether(List.of(request), true)))
        .containsExactly(new Gone());
  }

  @Test
  void retriedMultiLockRequest_afterLosingOneLock_releasesTheFollowingLocks() {
    for (boolean allOrNone : List.of(true, false)) {
      List<Request> batch = Stream.of("a", "b", "c").map(n -> nonWaitingRequest(n, n)).toList();
      assertThat(TestSession.await(session.requestTogether(batch, allOrNone)))
          .hasOnlyElementsOfType(Granted.class);
      // Simulates a lost response followed by a forced revocation.
      Request other = nonWaitingRequest("other", "b");
      TestSession.await(session.release(other.resource(), batch.get(1).id()));
      assertThat(TestSession.await(session.request(other))).isInstanceOf(Granted.class);

      assertThat(TestSession.await(session.requestTogether(batch, allOrNone)))
          .hasExactlyElementsOfTypes(allOrNone ? Refused.class : Granted.class, Refused.class);

      assertThat(server.raw().keys("hf/lock/a/")).hasSize(allOrNone ? 0 : 1);
      assertThat(server.raw().keys("hf/lock/c/")).isEmpty();
      TestSession.await(session.release(other.resource(), other.id()));
    }
  }

  private static Request nonWaitingRequest(String id, String name) {
    ResourceId lock = new ResourceId(ResourceKind.LOCK, name);
    return new Request(new RequestId(id), lock, false, false, Optional.empty(), "", "");
  }

  private EtcdSession sessionWithoutWatch() {
    return new EtcdSession(
        cluster,
        new EtcdEntryStore(cluster, session.lease(), epoch()),
        new Latches(cluster),
        new PendingReleases(),
        session.ttl(),
        new SessionLog());
  }
}
