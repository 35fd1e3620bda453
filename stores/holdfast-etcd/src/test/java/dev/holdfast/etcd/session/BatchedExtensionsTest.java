package dev.holdfast.etcd.session;

import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.support.CallBurst;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The extensions of one burst share transactions. */
class BatchedExtensionsTest extends InterceptedSession {

  private List<Request> acquire(int count) {
    List<Request> held = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ResourceId resource = new ResourceId(ResourceKind.LOCK, lock.name() + i);
      held.add(new Request(newId(), resource, false, false, Optional.of(TTL), "", ""));
      await(session.request(held.getLast()));
    }
    return held;
  }

  private List<HoldAnswer> extend(List<Request> held, Duration time) {
    List<CompletionStage<HoldAnswer>> answers = new ArrayList<>();
    CallBurst.run(() ->
        held.forEach(it -> answers.add(session.extendLeaseTime(it.resource(), it.id(), time))));
    return answers.stream().map(TestSession::await).toList();
  }

  private void assertStored(Request request, Duration time) {
    assertThat(
            await(
                session.readHolderEntry(
                    request.resource(), request.id(), session.entries().deadline())))
        .hasValueSatisfying(entry -> assertThat(entry.value().leaseTime()).contains(time));
  }

  @Test
  void sixtyFourExtensions_costTwoWrites_eachTime() {
    List<Request> held = acquire(64);
    AtomicInteger writes = new AtomicInteger();
    network.handleWith(call -> {
      if (call.isWrite()) {
        writes.incrementAndGet();
      }
      call.forward();
    });
    assertThat(extend(held, TTL.multipliedBy(2))).containsOnly(HoldAnswer.STORED);
    assertThat(extend(held, TTL.multipliedBy(3))).containsOnly(HoldAnswer.STORED);
    assertThat(writes).hasValue(4);
    assertStored(held.getLast(), TTL.multipliedBy(3));
  }

  @Test
  void entryThatIsGone_isNotRecreated_andFailsNoOtherExtension() {
    List<Request> held = acquire(3);
    Request gone = held.get(1);
    await(
        session
            .entries()
            .delete(
                gone.resource(),
                session.grantedEntry(gone.id()).orElseThrow(),
                session.entries().deadline()));
    assertThat(extend(held, TTL.multipliedBy(2)))
        .containsExactly(HoldAnswer.STORED, HoldAnswer.NOT_HOLDING, HoldAnswer.STORED);
    assertStored(held.getLast(), TTL.multipliedBy(2));
  }

  /** etcd refuses a transaction that writes a key twice. */
  @Test
  void refusedTransaction_isRepeatedAsSingleWrites() {
    Request held = acquire(1).getFirst();
    assertThat(extend(List.of(held, held), TTL.multipliedBy(2))).containsOnly(HoldAnswer.STORED);
    assertStored(held, TTL.multipliedBy(2));
  }
}
