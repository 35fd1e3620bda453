package dev.holdfast.demo.environment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.demo.environment.WriteHistory.Write;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteHistoryTest {

  @Test
  void sequentialWrites_loseNoUpdates() {
    WriteHistory history =
        new WriteHistory(List.of(write(1, 33, 0), write(2, 33, 1), write(3, 34, 2)), 3);

    assertThat(history.lostUpdates()).isZero();
    assertThat(history.tokensAreMonotonic()).isTrue();
    assertThat(List.of(1L, 2L, 3L)).noneMatch(history::isStaleWrite);
  }

  @Test
  void staleWrite_losesTheUpdatesSinceItsRead() {
    WriteHistory history =
        new WriteHistory(List.of(write(1, 34, 0), write(2, 35, 1), write(3, 33, 0)), 1);

    assertThat(history.lostUpdates()).isEqualTo(2);
    assertThat(history.tokensAreMonotonic()).isFalse();
    assertThat(List.of(1L, 2L)).noneMatch(history::isStaleWrite);
    assertThat(history.isStaleWrite(3)).isTrue();
  }

  private static Write write(long number, long token, long readValue) {
    return new Write(number, "A", token, readValue, readValue + 1);
  }
}
