package dev.holdfast.tck.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView;
import dev.holdfast.QueueHead;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.arena.Arena;
import dev.holdfast.tck.arena.Ask;
import dev.holdfast.tck.arena.ContractExtension;
import dev.holdfast.tck.arena.Visitor;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The head of a queue lists the first holders and waiters, and counts the others. */
@ExtendWith(ContractExtension.class)
final class QueueHeadContract {

  private static final int MANY = 40;

  private final Arena arena;

  QueueHeadContract(Arena arena) {
    this.arena = arena;
  }

  private static QueueHead head(Visitor visitor) {
    return Visitor.await(visitor.store().inspectHead(visitor.resource()));
  }

  @Test
  void aShortQueueIsComplete() {
    Visitor visitor = arena.visitor();
    assertThat(head(visitor).holders()).isZero();

    visitor.ask().granted();

    QueueHead head = head(visitor);
    assertThat(head.isComplete()).isTrue();
    assertThat(head.view().holders())
        .extracting(LockView.Holder::fencingToken)
        .containsExactly(visitor.inspect().holders().get(0).fencingToken());
  }

  @Test
  @Needs({Capability.UNITS, Capability.QUEUE})
  void aLongQueueIsTruncatedAndCounted() {
    Visitor visitor = arena.visitor(Arena.VISITOR_TTL, arena.semaphore());
    visitor.change(Action.SET, 2 * MANY + 1);
    for (int i = 0; i < MANY; i++) {
      Ask ask = visitor.ask(2);
      if (ask.answer() instanceof RequestAnswer.Queued) {
        ask.awaitGrant();
      }
    }
    List<String> waiters = Stream.generate(() -> visitor.ask(2).id().value()).limit(MANY).toList();

    QueueHead head = head(visitor);

    assertThat(head.isComplete()).isFalse();
    assertThat(head.holders()).isEqualTo(MANY);
    assertThat(head.heldUnits()).isEqualTo(2 * MANY);
    assertThat(head.waiters()).isEqualTo(MANY);
    assertThat(head.view().capacity()).isEqualTo(2 * MANY + 1);
    assertThat(head.view().holders()).hasSize(QueueHead.LISTED_MAX);
    assertThat(head.view().queue())
        .extracting(LockView.Waiter::requestId)
        .isEqualTo(waiters.subList(0, QueueHead.LISTED_MAX));
    assertThat(visitor.permits()).contains(new Permits(2 * MANY + 1, 1));
  }
}
