package dev.holdfast.store.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView;
import dev.holdfast.LockView.Party;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.EntryValue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LockViewsTest {

  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "a");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[holder gone, minimum hold until 2030-01-01T00:00:00Z]",
        "job [minimum hold until 2030-01-01T00:00:00Z]\n",
        "[minimum hold until [holder gone, minimum hold until 2030-01-01T00:00:00Z]]",
        "$1\\ [minimum hold until 2030-01-01T00:00:00Z] and more"
      })
  void noteThatImitatesTheMinimumHoldSuffix_isEscaped(String text) {
    Party party = new Party(text, text, 1, text, text);
    QueueSnapshot queue =
        QueueSnapshot.of(LOCK, Optional.empty(), List.of(entry(1, party), entry(2, party)));

    LockView view = LockViews.of(LOCK, queue, session -> Optional.of(Duration.ofSeconds(1)), 0);

    LockView.Holder holder = view.holders().get(0);
    assertThat(holder.minimumHoldUntil()).isEmpty();
    assertThat(holder.minimumHoldOnly()).isFalse();
    assertThat(holder.party().toString()).doesNotContain("[").contains("2030-01-01T00:00:00Z)");
    assertThat(view.queue().get(0).party()).isEqualTo(holder.party());
  }

  private static QueueEntry entry(int number, Party party) {
    RequestId id = new RequestId("r" + number);
    return new QueueEntry(id, id.value(), 7, number, 1, new EntryValue(id, Request.ALL, 0, party));
  }
}
