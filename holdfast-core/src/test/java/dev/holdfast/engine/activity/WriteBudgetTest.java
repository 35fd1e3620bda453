package dev.holdfast.engine.activity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView.Party;
import dev.holdfast.engine.activity.Activity.Hold;
import dev.holdfast.engine.activity.Activity.Wait;
import dev.holdfast.engine.activity.Scan.Line;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WriteBudgetTest {
  private final WriteBudget budget = new WriteBudget(0);

  /** A hundred threads that hold a lock each, and begin a new wait every second. */
  private String writtenAt(int second, boolean withSuspect) {
    List<Line> lines = new ArrayList<>();
    if (withSuspect) {
      addBlockedHolder(lines, 999, "b", 1);
    }
    for (int thread = 1; thread <= 100; thread++) {
      addBlockedHolder(lines, thread, "stuck" + thread % 5, second);
    }
    Scan scan = new Scan(lines, withSuspect ? Set.of(999L) : Set.of(), false);
    return budget.take(scan, false, TimeUnit.SECONDS.toNanos(second)).map(Scan::text).orElse("");
  }

  private static void addBlockedHolder(List<Line> lines, int thread, String awaited, long since) {
    lines.add(Line.of(new Wait(awaited, Party.UNKNOWN, thread, false, since, "r", 20, false)));
    lines.add(Line.of(new Hold("own" + thread, Party.UNKNOWN, thread, false, 1024, true)));
  }

  @Test
  void changingWaiters_areWrittenSlowly_withEveryCount() {
    assertThat(writtenAt(0, false)).contains("hold=own100 ");
    assertThat(writtenAt(1, false)).contains("wait=").doesNotContain("hold=");

    List<String> later =
        IntStream.range(2, 602)
            .mapToObj(second -> writtenAt(second, false))
            .filter(text -> !text.isEmpty())
            .toList();

    assertThat(String.join("", later)).hasSizeLessThan(600 * 120);
    assertThat(later)
        .hasSize(40)
        .allSatisfy(text ->
            assertThat(text)
                .contains("stuck0", "stuck1", "stuck2", "stuck3", "stuck4", "truncated=1"));
  }

  @Test
  void suspect_isAddedAndRemovedAtOnce_whenTheBudgetIsSpent() {
    IntStream.range(0, 20).forEach(second -> writtenAt(second, false));

    assertThat(writtenAt(20, true)).contains("hold=own999 ", "wait=b ");
    assertThat(writtenAt(21, true)).isEmpty();
    assertThat(writtenAt(22, false)).contains("wait=").doesNotContain("own999");
  }
}
