package dev.holdfast.store.ordered;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.PermitsValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * S1 and S4: who holds a semaphore on etcd and ZooKeeper, before and after its capacity changes.
 */
class PermitsUpdateTest {

  private static final ResourceId SEMAPHORE = new ResourceId(ResourceKind.SEMAPHORE, "k");
  private static final PermitsValue THREE = new PermitsValue(3, 0, List.of());

  private static QueueSnapshot queue(PermitsValue permits, int... units) {
    List<QueueEntry> entries = new ArrayList<>();
    for (int i = 0; i < units.length; i++) {
      RequestId id = new RequestId("r" + i);
      EntryValue value = new EntryValue(id, units[i], 0, new LockView.Party("", "", 0, "", ""));
      entries.add(new QueueEntry(id, id.value(), 1, i + 1, 1, value));
    }
    return QueueSnapshot.of(SEMAPHORE, Optional.of(permits), entries);
  }

  private static PermitsChange add(String id, int permits) {
    return new PermitsChange(new RequestId(id), SEMAPHORE, Action.ADD, permits);
  }

  @Test
  void holders_areThePrefixThatFits() {
    assertThat(queue(THREE, 2, 1, 1).holders()).hasSize(2);
    assertThat(queue(THREE, 2, 2, 1).holders()).hasSize(1);
  }

  @Test
  void reduction_keepsTheHolders_andAdmitsNoWaiter() {
    PermitsValue reduced = new PermitsUpdate(add("a", -2), queue(THREE, 2, 1, 1)).newValue();
    assertThat(queue(reduced, 2, 1, 1).holders()).hasSize(2);
  }

  @Test
  void secondSet_changesNothing() {
    PermitsChange set = new PermitsChange(new RequestId("a"), SEMAPHORE, Action.SET, 5);
    assertThat(new PermitsUpdate(set, queue(THREE)).answerWithoutWrite())
        .contains(new PermitsAnswer(PermitsAnswer.Outcome.ALREADY_SET, 3));
  }

  @Test
  void retriedChange_isNeverWrittenAgain() {
    PermitsChange retry = add("a", 1).again(ofSeconds(1));
    PermitsValue value = new PermitsUpdate(add("a", 1), queue(THREE)).newValue();
    for (int i = 0; i <= PermitsChange.REMEMBERED; i++) {
      assertThat(new PermitsUpdate(retry, queue(value)).answerWithoutWrite())
          .map(PermitsAnswer::outcome)
          .contains(
              i < PermitsChange.REMEMBERED
                  ? PermitsAnswer.Outcome.CHANGED
                  : PermitsAnswer.Outcome.UNKNOWN);
      value = new PermitsUpdate(add("b" + i, 1), queue(value)).newValue();
    }
  }
}
