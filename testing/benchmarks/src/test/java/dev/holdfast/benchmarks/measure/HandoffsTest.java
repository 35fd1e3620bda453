package dev.holdfast.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HandoffsTest {

  private static final Percentage ACCURACY = Percentage.withPercentage(1);

  private final Handoffs handoffs = new Handoffs();

  @Test
  void nextHoldInAnotherProcess_isAHandoff() {
    handoffs.add(List.of(List.of(holds(1_000, 2_000, 2_300)), List.of(holds(2_500, 3_000, 3_100))));

    assertThat(handoffs.fromReleaseBegin().getTotalCount()).isEqualTo(1);
    assertThat(handoffs.fromReleaseBegin().getMean()).isCloseTo(500, ACCURACY);
    assertThat(handoffs.fromReleaseEnd().getMean()).isCloseTo(200, ACCURACY);
    assertThat(handoffs.overlaps()).isZero();
  }

  @Test
  void nextHoldInTheSameProcess_isNotAHandoff() {
    handoffs.add(List.of(List.of(holds(1_000, 2_000, 2_300), holds(2_400, 2_500, 2_600))));

    assertThat(handoffs.fromReleaseBegin().getTotalCount()).isZero();
  }

  @Test
  void onlyTheLastReleaseBeforeTheAcquisitionCounts() {
    HoldLog twice = holds(1_000, 2_000, 2_100);
    twice.add(2_200, 2_300, 2_400);

    handoffs.add(List.of(List.of(twice), List.of(holds(2_400, 9_000, 9_100))));

    assertThat(handoffs.fromReleaseBegin().getTotalCount()).isEqualTo(1);
    assertThat(handoffs.fromReleaseBegin().getMean()).isCloseTo(100, ACCURACY);
  }

  @Test
  void acquisitionBeforeTheReleaseBegins_isAnOverlap() {
    handoffs.add(List.of(List.of(holds(1_000, 2_000, 2_300)), List.of(holds(1_999, 3_000, 3_100))));

    assertThat(handoffs.overlaps()).isEqualTo(1);
  }

  @Test
  void acquisitionDuringTheRelease_isNoOverlap_andHasZeroLatencyFromItsEnd() {
    handoffs.add(List.of(List.of(holds(1_000, 2_000, 2_300)), List.of(holds(2_200, 3_000, 3_100))));

    assertThat(handoffs.overlaps()).isZero();
    assertThat(Histograms.percentileNanos(handoffs.fromReleaseEnd(), 100)).isZero();
  }

  @Test
  void timesMayBeNegativeOrWrapAround() {
    handoffs.add(
        List.of(
            List.of(holds(Long.MAX_VALUE - 1_000, Long.MAX_VALUE - 100, Long.MAX_VALUE)),
            List.of(holds(Long.MIN_VALUE + 899, Long.MIN_VALUE + 2_000, Long.MIN_VALUE + 3_000))));

    assertThat(handoffs.fromReleaseBegin().getMean()).isCloseTo(1_000, ACCURACY);
  }

  @Test
  void holdLogs_roundTripThroughAFile(@TempDir Path folder) throws IOException {
    HoldLog many = new HoldLog();
    for (int i = 0; i < 10_000; i++) {
      many.add(i * 10L, i * 10L + 1, i * 10L + 2);
    }
    Path file = folder.resolve("holds");

    HoldLog.write(List.of(many, new HoldLog()), file);
    List<HoldLog> read = HoldLog.read(file);

    assertThat(read).hasSize(2);
    assertThat(read.get(0).size()).isEqualTo(10_000);
    assertThat(read.get(0).acquired(9_999)).isEqualTo(99_990);
    assertThat(read.get(0).releaseBegin(9_999)).isEqualTo(99_991);
    assertThat(read.get(0).releaseEnd(9_999)).isEqualTo(99_992);
    assertThat(read.get(1).size()).isZero();
  }

  @Test
  void holdsOfAllThreads_areMergedInTimeOrder() throws IOException {
    // The threads of processes A and B hold the lock in the order A, B, A, B, which makes three
    // handoffs.
    Handoffs result = new Handoffs();
    result.add(
        List.of(
            List.of(holds(1_000, 1_100, 1_200), holds(3_000, 3_100, 3_200)),
            List.of(holds(2_000, 2_100, 2_200), holds(4_000, 4_100, 4_200))));

    assertThat(result.fromReleaseBegin().getTotalCount()).isEqualTo(3);
    assertThat(Histograms.percentileNanos(result.fromReleaseBegin(), 50)).isCloseTo(900, ACCURACY);
  }

  private static HoldLog holds(long acquired, long releaseBegin, long releaseEnd) {
    HoldLog holds = new HoldLog();
    holds.add(acquired, releaseBegin, releaseEnd);
    return holds;
  }
}
