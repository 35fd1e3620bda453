package dev.holdfast.zookeeper.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.zookeeper.ServerFixture;
import dev.holdfast.zookeeper.client.CallException;
import dev.holdfast.zookeeper.queue.ZooKeeperEntryStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.junit.jupiter.api.Test;

/** A session vouches for its leases only as far as the server has confirmed them. */
class SessionValidityTest extends ServerFixture {

  private static final Duration TTL = Duration.ofMinutes(10);
  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "k");
  private static final RequestId HELD = new RequestId("held");

  private final TimeSource time = new SystemTime();
  private final SessionLog log = new SessionLog();

  private ZooKeeperSession openHolding() {
    return openHolding(store(time));
  }

  private ZooKeeperSession openHolding(LockStore store) {
    StoreSession session = TestSession.await(store.openSession(0, TTL, log));
    assertThat(session.request(new Request(HELD, LOCK, false, false, Optional.empty(), "", "")))
        .succeedsWithin(WAIT)
        .isInstanceOf(RequestAnswer.Granted.class);
    return (ZooKeeperSession) session;
  }

  @Test
  void renewal_countsOnlyOnceCommitted_andFromWhenItWasSent() {
    ZooKeeperSession session = openHolding();
    CompletableFuture<Runnable> commit = server.delayNextTransaction();
    long beforeSend = time.nanos();
    CompletionStage<RenewAnswer> renewal = session.renew();
    long afterSend = time.nanos();
    assertThat(session.renewedFrom(afterSend)).isLessThan(beforeSend);

    TestSession.await(commit).run();

    assertThat(renewal).succeedsWithin(WAIT).isEqualTo(RenewAnswer.RENEWED);
    assertThat(session.renewedFrom(time.nanos())).isBetween(beforeSend, afterSend);
  }

  @Test
  void renewalInAnEnsemble_doesNotCountBeforeTheLeaderMustKnowOfIt() {
    // Only the zxids of an ensemble have an epoch.
    server.setZxid(1L << 32);
    ZooKeeperSession session = openHolding();
    long sent = time.nanos();

    assertThat(session.renew()).succeedsWithin(WAIT).isEqualTo(RenewAnswer.RENEWED);

    assertThat(session.renewedFrom(sent)).isLessThan(sent);
  }

  @Test
  void reconnect_isNoRenewal() {
    ZooKeeperSession session = openHolding();
    long opened = time.nanos();

    session.onState(new WatchedEvent(EventType.None, KeeperState.Disconnected, null));
    session.onState(new WatchedEvent(EventType.None, KeeperState.SyncConnected, null));

    await(() -> log.count(Event.Attached.class) > 0);
    assertThat(log.events())
        .noneMatch(
            event -> event instanceof Event.Attached attached && attached.sentNanos() >= opened);
  }

  @Test
  void deletedSessionNode_failsTheHeartbeat() throws Exception {
    ZooKeeperSession session = openHolding();
    // Without its watches, the client learns of the deletion only from the renewal.
    server.getServerCnxnFactory().getConnections().forEach(server.tree()::removeCnxn);
    server.tree().deleteNode("/hf/session/" + session.id(), server.getZxid());

    assertThat(session.renew()).succeedsWithin(WAIT).isEqualTo(RenewAnswer.GONE);
  }

  @Test
  void deletedEntry_isReportedByTheRenewal() throws Exception {
    ZooKeeperSession session = openHolding();
    rawClient().delete(session.grantedEntry(HELD).orElseThrow().key(), -1);

    TestSession.await(session.renew(List.of(new Known(HELD, LOCK, true))));

    assertThat(log.events()).contains(new Event.Missing(Set.of(HELD)));
  }

  @Test
  void failedRead_doesNotConfirmThatAnEntryExists() {
    ZooKeeperSession session = openHolding();
    List<QueueEntry> own = List.of(session.grantedEntry(HELD).orElseThrow());
    long passedDeadline = time.nanos();

    assertThat(new ZooKeeperEntryStore(session.calls()).missing(own, passedDeadline))
        .failsWithin(WAIT)
        .withThrowableThat()
        .withCauseInstanceOf(CallException.class);
  }

  @Test
  void entryThatHasChangedSinceItWasRead_isNeitherExpiredNorOverwritten() {
    ZooKeeperSession session = openHolding();
    ZooKeeperEntryStore entries = new ZooKeeperEntryStore(session.calls());
    QueueEntry seen = session.grantedEntry(HELD).orElseThrow();
    TestSession.await(session.settle(LOCK, HELD, TTL));

    assertThat(TestSession.await(entries.update(seen, seen.value(), entries.deadline()))).isEmpty();
    assertThat(TestSession.await(entries.deleteIfUnchanged(seen, entries.deadline()))).isFalse();
    assertThat(children(path("k"))).hasSize(1);
  }

  @Test
  void readsThatALaggingServerMustNotAnswer_startWithASync() {
    ZooKeeperSession session = openHolding();
    ZooKeeperEntryStore entries = new ZooKeeperEntryStore(session.calls());
    ResourceId latch = new ResourceId(ResourceKind.LATCH, "k");
    assertStartsWithSync(
        () -> session.latch(new LatchRequest.Await(new RequestId("await"), latch)));
    assertStartsWithSync(() -> entries.read(LOCK, HELD, entries.deadline()));

    // As after a lost response, the session has to search for its node.
    session.forget(HELD);
    assertStartsWithSync(() -> session.release(LOCK, HELD));
  }

  @Test
  void closedStore_leavesALeaseInUseToExpire() {
    LockStore store = store(time);
    openHolding(store);

    TestSession.await(store.close());

    assertThat(children(path("k"))).hasSize(1);
  }

  @Test
  void sessionThatIsNotRenewedForItsTtl_isClosed_despiteTheClientsPings() {
    AtomicLong skippedNanos = new AtomicLong();
    TimeSource skipping =
        new TimeSource() {
          @Override
          public long nanos() {
            return time.nanos() + skippedNanos.get();
          }

          @Override
          public long wallMillis() {
            return time.wallMillis();
          }
        };
    ZooKeeperSession session = openHolding(store(skipping));

    skippedNanos.set(TTL.toNanos());
    // Runs the check that the timer would run now.
    session.start();

    awaitChildren(path("k"), 0);
    await(() -> log.count(Event.Gone.class) == 1);
  }

  private void assertStartsWithSync(Supplier<CompletionStage<?>> operation) {
    List<Integer> requests = recordRequests();
    TestSession.await(operation.get());
    assertThat(requests).startsWith(OpCode.sync);
  }
}
