package dev.holdfast.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The layout, order and refresh rate of {@code ls --watch}. */
class WatchViewTest {

  private static LockSummary lock(String name, int waiting) {
    return new LockSummary(name, LockKind.LOCK, LockView.ALL_UNITS, Optional.empty(), 0, waiting);
  }

  @ParameterizedTest
  @CsvSource({
    "größe,5",
    "한글,4",
    "\u1112\u1161\u11AB,2",
    "注文,4",
    "ＡＢ,4",
    "ｶﾅ,2",
    "e\u0301,1",
    "🔒✅,4",
    "𠀀,2"
  })
  void cellsArePaddedByDisplayWidth(String name, int width) {
    assertThat(Columns.align(List.of(List.of("123456", "x"), List.of(name, "x"))))
        .containsExactly("123456  x", name + " ".repeat(8 - width) + "x");
  }

  @Test
  void limit_keepsTheMostContendedLocks_regardlessOfListingOrder() {
    WatchSnapshot top =
        WatchSnapshot.of(Stream.of(lock("a", 1), lock("b", 5), lock("c", 2), lock("d", 9)), 2);

    assertThat(top.locks()).extracting(LockSummary::name).containsExactly("d", "b");
    assertThat(top.lines("", Screen.Size.UNLIMITED).get(0)).contains("4 in use, top 2 shown");
  }

  @Test
  void everyWindowSizeIsRespected() {
    WatchSnapshot locks =
        WatchSnapshot.of(Stream.of(lock("한글".repeat(60), 7), lock("a\n\033[2J", 1)), 9);
    WatchSnapshot outage = new WatchSnapshot(Instant.EPOCH, List.of(), 0, "no answer\n".repeat(20));

    for (int columns = 1; columns < 130; columns++) {
      Screen.Size size = new Screen.Size(1 + columns % 5, columns);
      for (WatchSnapshot snapshot : List.of(locks, outage)) {
        assertThat(snapshot.lines("caption", size))
            .hasSizeBetween(1, size.rows())
            .allMatch(line -> Columns.width(line) <= size.columns())
            .noneMatch(line -> line.chars().anyMatch(Character::isISOControl));
      }
    }
    assertThat(locks.lines("", new Screen.Size(3, 20))).endsWith("NAME       WAITING", "한글한글~  7");
  }

  @Test
  void repeatedlySlowListings_lengthenThePause() {
    WatchTask watch = new WatchTask("*", 1, Duration.ofSeconds(2));

    assertThat(watch.pause(Duration.ofSeconds(3), Duration.ofMillis(5))).hasSeconds(2);
    assertThat(watch.pause(Duration.ofSeconds(3), Duration.ofSeconds(3))).hasSeconds(27);
  }
}
