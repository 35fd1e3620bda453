package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.EtcdErrors;
import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.etcd.layout.Keys;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer.Gone;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.tck.arena.SessionLog;
import dev.holdfast.tck.arena.Visitor;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What arrives late has no effect. */
class FenceTest {

  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "late");

  private EtcdServer server;
  private TimerThread timer;
  private Parts parts;
  private EtcdSession session;

  @BeforeEach
  void open() {
    server = EtcdServer.start();
    timer = new TimerThread("holdfast-fence");
    EtcdOptions options = EtcdOptions.of(StoreAddress.parse(server.uri()));
    EtcdErrors errors = new EtcdErrors(options);
    StoreContext context = new StoreContext("fence", "host", 1, new SystemTime(), timer);
    parts = new Parts(new Keys("hf"), errors, context, new Cluster(options, errors, context));
    // The first call takes long on a busy machine.
    Visitor.await(parts.cluster.check("hf/"));
    session = Visitor.await(new Opening(parts, Duration.ofSeconds(30), new SessionLog()).open());
  }

  @AfterEach
  void close() {
    Visitor.await(parts.cluster.close());
    timer.close();
    server.close();
  }

  private long epoch() {
    return Visitor.await(session.fence().clear(parts.calls().deadline()));
  }

  /** The transaction of a request, as it may still be on its way. */
  private Rpc<TxnAnswer> late(RequestId id, long epoch) {
    String key = session.slots().take(LOCK, id);
    return Rpcs.txn(
        List.of(Compare.writtenAt(parts.keys.session(session.lease()), epoch), Compare.absent(key)),
        List.of(Op.put(key, "late", session.lease())),
        List.of());
  }

  private static Request request(RequestId id) {
    return new Request(id, LOCK, true, false, Optional.empty(), "", "");
  }

  @Test
  void requestWithoutAnswer_thatArrivesAfterItsRelease_makesNoEntry() {
    RequestId id = new RequestId("r1");
    long sentWith = epoch();
    session.fence().doubt(sentWith);

    assertThat(Visitor.await(session.release(LOCK, id)).outcome()).isEqualTo(Outcome.NOT_HOLDING);
    TxnAnswer arrived =
        Visitor.await(parts.calls().once(late(id, sentWith), parts.calls().deadline()));

    assertThat(arrived.held()).isFalse();
    assertThat(server.raw().keys("hf/lock/")).isEmpty();
    assertThat(epoch()).isGreaterThan(sentWith);
  }

  @Test
  void requestsAfterADoubt_goOnWithTheNewEpoch() {
    session.fence().doubt(epoch());
    assertThat(Visitor.await(session.request(request(new RequestId("r1")))))
        .isInstanceOf(Granted.class);
    session.fence().doubt(epoch());
    assertThat(Visitor.await(session.release(LOCK, new RequestId("r1"))).outcome())
        .isEqualTo(Outcome.RELEASED);
  }

  /** It is asked for again, perhaps at this moment, and the answer to that frees the key. */
  @Test
  void messageThatARequestIsRefused_leavesItsKeyTaken() {
    String key = session.slots().take(LOCK, new RequestId("r1"));
    session.refused(new RequestId("r1"));
    assertThat(session.slots().find(new RequestId("r1"))).contains(key);
  }

  @Test
  void doubtAboutAnOldEpoch_isSettledAlready() {
    long first = epoch();
    session.fence().doubt(first);
    long second = epoch();
    session.fence().doubt(first);
    assertThat(epoch()).isEqualTo(second);
  }

  @Test
  void endedSession_isFoundWhenTheEpochIsRaised() {
    session.fence().doubt(epoch());
    server.raw().revoke(session.lease());
    assertThat(Visitor.await(session.request(request(new RequestId("r1"))))).isEqualTo(new Gone());
  }

  /** The answer to a request may come before the watch tells of the session's end. */
  @Test
  void endedSession_whoseEndNobodyHasSeen_isFoundByEachKindOfRequest() {
    EtcdSession one = unwatched();
    EtcdSession several = unwatched();
    server.raw().revoke(session.lease());
    Request request = request(new RequestId("r1"));
    assertThat(Visitor.await(one.request(request))).isEqualTo(new Gone());
    assertThat(Visitor.await(several.requestTogether(List.of(request), true)))
        .containsExactly(new Gone());
  }

  private EtcdSession unwatched() {
    return new EtcdSession(parts, session.lease(), session.ttl(), epoch(), new SessionLog());
  }
}
