package dev.holdfast.zookeeper;

import static dev.holdfast.tck.fixture.TestLatch.assertApplied;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction whose nodes change between its preparation and its commit. */
class ConflictingWriteTest extends ServerFixture {

  private static final ResourceId SEMAPHORE = new ResourceId(ResourceKind.SEMAPHORE, "k");
  private static final ResourceId LATCH = new ResourceId(ResourceKind.LATCH, "k");
  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "k");

  private final LockStore store = store(new SystemTime());
  private final StoreSession session = open();
  private final StoreSession rival = open();

  @Test
  void minimumHoldOfAChangedNode_isWrittenAgain() {
    Request held = send(session, LOCK, Request.ALL);
    String node = path("k") + "/" + children(path("k")).get(0);
    var clockReading = server.delayNextTransaction();
    var stored = session.holdAtLeast(LOCK, held.id(), Duration.ofHours(1));
    var write = advance(clockReading);

    changeVersion(node);
    TestSession.await(write).run();

    assertThat(TestSession.await(stored)).isEqualTo(HoldAnswer.STORED);
    TestSession.await(session.close());
    assertThat(TestSession.await(store.inspect(LOCK)).holders()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reductionOnABusyQueue_losesNeitherAGrantNorAnotherChange(boolean otherIsFirst) {
    TestSession.await(rival.changePermits(permits(Action.SET, 3)));
    Request blocker = send(rival, SEMAPHORE, 1);
    Request promoted = send(rival, SEMAPHORE, 3);
    var write = server.delayNextTransaction();
    var reduction = session.changePermits(permits(Action.ADD, -1));
    // After five conflicts, the write no longer checks the queue.
    for (int i = 0; i < 5; i++) {
      TestSession.await(write);
      changeVersion(new NodePaths("/hf", false).of(SEMAPHORE));
      write = advance(write);
    }
    TestSession.await(rival.release(SEMAPHORE, blocker.id()));
    assertThat(TestSession.await(rival.request(promoted)))
        .isInstanceOf(RequestAnswer.Granted.class);
    PermitsChange other = permits(Action.ADD, -1);
    if (otherIsFirst) {
      TestSession.await(rival.changePermits(other));
    }

    TestSession.await(write).run();
    TestSession.await(reduction);
    if (!otherIsFirst) {
      TestSession.await(rival.changePermits(other));
    }

    assertThat(TestSession.await(store.permits(SEMAPHORE)).orElseThrow().capacity()).isOne();
    assertThat(TestSession.await(rival.release(SEMAPHORE, promoted.id())).outcome())
        .isEqualTo(ReleaseAnswer.Outcome.RELEASED);
  }

  @Test
  void deletionRacingWithACountDown_deletesTheLatch() {
    long round = latch(new LatchRequest.SetCount(newId(), LATCH, 0, 2)).round();
    var write = server.delayNextTransaction();
    var deletion = session.latch(new LatchRequest.Delete(newId(), LATCH, round));
    Runnable commit = TestSession.await(write);

    latch(new LatchRequest.CountDown(newId(), LATCH, round));
    commit.run();

    assertApplied(TestSession.await(deletion));
    assertThat(latch(new LatchRequest.Look(newId(), LATCH))).isEqualTo(LatchState.NONE);
  }

  @Test
  void lateCleanupOfARound_keepsTheCountDownIdsOfTheNext() {
    long ended = latch(new LatchRequest.SetCount(newId(), LATCH, 0, 0)).round();
    var notification = server.delayNextTransaction();
    var late = session.latch(new LatchRequest.CountDown(newId(), LATCH, ended));
    Runnable commit = TestSession.await(notification);
    long next = latch(new LatchRequest.SetCount(newId(), LATCH, ended, 2)).round();
    LatchRequest repeated = new LatchRequest.CountDown(newId(), LATCH, next);
    latch(repeated);

    commit.run();
    TestSession.await(late);

    assertThat(latch(repeated).count()).isOne();
  }

  /** Commits a transaction, and delays the one that follows. */
  private CompletableFuture<Runnable> advance(CompletableFuture<Runnable> write) {
    Runnable commit = TestSession.await(write);
    CompletableFuture<Runnable> next = server.delayNextTransaction();
    commit.run();
    TestSession.await(next);
    return next;
  }

  private void changeVersion(String path) {
    var node = server.tree().getNode(path);
    synchronized (node) {
      node.stat.setVersion(node.stat.getVersion() + 1);
    }
  }

  private StoreSession open() {
    return TestSession.await(store.openSession(0, Duration.ofMinutes(10), new SessionLog()));
  }

  private LatchState latch(LatchRequest request) {
    return assertApplied(TestSession.await(rival.latch(request)));
  }

  private static Request send(StoreSession sender, ResourceId resource, int units) {
    Request request = new Request(newId(), resource, units, true, true, Optional.empty(), "", "");
    TestSession.await(sender.request(request));
    return request;
  }

  private static PermitsChange permits(Action action, int count) {
    return new PermitsChange(newId(), SEMAPHORE, action, count);
  }

  private static RequestId newId() {
    return new RequestId(UUID.randomUUID().toString());
  }
}
