package dev.holdfast.tck.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * {@code LockStore.inspectHead} counts all holders and waiters, but lists at most {@code
 * QueueHead.LISTED_MAX} of each.
 */
@ExtendWith(ContractExtension.class)
final class QueueHeadContract {

  private static final int MANY = 40;

  private final ContractFixture fixture;

  QueueHeadContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  private static QueueHead head(TestSession session) {
    return TestSession.await(session.store().inspectHead(session.resource()));
  }

  @Test
  void shortQueue_isListedCompletely() {
    TestSession session = fixture.session();
    assertThat(head(session).holders()).isZero();

    session.request().assertGranted();

    QueueHead head = head(session);
    assertThat(head.isComplete()).isTrue();
    assertThat(head.view().holders())
        .extracting(LockView.Holder::fencingToken)
        .containsExactly(session.inspect().holders().get(0).fencingToken());
  }

  @Test
  @Needs({Capability.UNITS, Capability.QUEUE})
  void longQueue_isTruncatedButFullyCounted() {
    TestSession session = fixture.session(ContractFixture.LONG_TTL, fixture.semaphore());
    session.changePermits(Action.SET, 2 * MANY + 1);
    for (int i = 0; i < MANY; i++) {
      TestRequest request = session.request(2);
      if (request.firstAnswer() instanceof RequestAnswer.Queued) {
        request.awaitGrant();
      }
    }
    List<String> waiters =
        Stream.generate(() -> session.request(2).id().value()).limit(MANY).toList();

    QueueHead head = head(session);

    assertThat(head.isComplete()).isFalse();
    assertThat(head.holders()).isEqualTo(MANY);
    assertThat(head.heldUnits()).isEqualTo(2 * MANY);
    assertThat(head.waiters()).isEqualTo(MANY);
    assertThat(head.view().capacity()).isEqualTo(2 * MANY + 1);
    assertThat(head.view().holders()).hasSize(QueueHead.LISTED_MAX);
    assertThat(head.view().queue())
        .extracting(LockView.Waiter::requestId)
        .isEqualTo(waiters.subList(0, QueueHead.LISTED_MAX));
    assertThat(session.permits()).contains(new Permits(2 * MANY + 1, 1));
  }
}
