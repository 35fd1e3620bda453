package dev.holdfast.zookeeper.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.support.CallBurst;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.zookeeper.ServerFixture;
import dev.holdfast.zookeeper.queue.ZooKeeperEntryStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.junit.jupiter.api.Test;

/** The extensions of one burst share transactions. */
class BatchedExtensionsTest extends ServerFixture {

  private static final Duration TTL = Duration.ofMinutes(10);

  private final ZooKeeperSession session =
      (ZooKeeperSession)
          TestSession.await(store(new SystemTime()).openSession(0, TTL, new SessionLog()));

  private List<Request> acquire(int count) {
    List<Request> held = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ResourceId resource = new ResourceId(ResourceKind.LOCK, "k" + i);
      held.add(
          new Request(new RequestId("r" + i), resource, false, false, Optional.of(TTL), "", ""));
      TestSession.await(session.request(held.getLast()));
    }
    return held;
  }

  private List<HoldAnswer> extend(List<Request> held, Duration time) {
    List<CompletionStage<HoldAnswer>> answers = new ArrayList<>();
    CallBurst.run(() ->
        held.forEach(it -> answers.add(session.extendLeaseTime(it.resource(), it.id(), time))));
    return answers.stream().map(TestSession::await).toList();
  }

  private QueueEntry stored(Request request) {
    return TestSession.await(
            session.readHolderEntry(request.resource(), request.id(), session.calls().deadline()))
        .orElseThrow();
  }

  @Test
  void sixtyFourExtensions_costTwoRequests_eachTime() {
    List<Request> held = acquire(64);
    List<Integer> requests = recordRequests();
    assertThat(extend(held, TTL.multipliedBy(2))).containsOnly(HoldAnswer.STORED);
    assertThat(extend(held, TTL.multipliedBy(3))).containsOnly(HoldAnswer.STORED);
    assertThat(requests).hasSize(4).containsOnly(OpCode.multi);
    assertThat(stored(held.getLast()).value().leaseTime()).contains(TTL.multipliedBy(3));
  }

  @Test
  void entryThatIsGone_failsNoOtherExtension() throws Exception {
    List<Request> held = acquire(3);
    rawClient().delete(stored(held.get(1)).key(), -1);
    assertThat(extend(held, TTL.multipliedBy(2)))
        .containsExactly(HoldAnswer.STORED, HoldAnswer.NOT_HOLDING, HoldAnswer.STORED);
    assertThat(stored(held.getLast()).value().leaseTime()).contains(TTL.multipliedBy(2));
  }

  @Test
  void transactionThatExceedsTheBuffer_isNotSent() {
    List<QueueEntry> many = Collections.nCopies(10_000, stored(acquire(1).getFirst()));
    ZooKeeperEntryStore entries = new ZooKeeperEntryStore(session.calls());
    assertThat(TestSession.await(entries.updateAll(many, entries.deadline()))).isEmpty();
  }
}
