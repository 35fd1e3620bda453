package dev.holdfast.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

class SliceResultTest {

  @Test
  void encodeAndDecode_roundTrip() {
    SliceResult result = result(3, 1_000_000_000, 700);

    SliceResult copy = SliceResult.decode(result.encode());

    assertThat(copy.encode()).isEqualTo(result.encode());
    assertThat(copy.acquire()).isEqualTo(result.acquire());
    assertThat(Histograms.percentileNanos(copy.release(), 99)).isZero();
    assertThat(copy.usage()).isEqualTo(result.usage());
    assertThat(copy.cyclesPerSecond()).isEqualTo(3);
  }

  @Test
  void plus_sameSlice_usesTheLongerElapsedTime() {
    SliceResult sum = result(30, 1_000_000_000, 700).plus(result(50, 2_000_000_000, 500), true);

    assertThat(sum.cycles()).isEqualTo(80);
    assertThat(sum.cyclesPerSecond()).isEqualTo(40);
    assertThat(sum.acquire().getTotalCount()).isEqualTo(2);
    assertThat(sum.usage().cpuNanos()).isEqualTo(1_200);
    assertThat(sum.usage().cpuNanosByGroup()).containsEntry("worker", 1_200L);
  }

  @Test
  void plus_differentSlices_addsTheElapsedTimes() {
    SliceResult sum = result(30, 1_000_000_000, 700).plus(result(50, 1_000_000_000, 500), false);

    assertThat(sum.cyclesPerSecond()).isEqualTo(40);
  }

  @Test
  void decode_withoutAField_throwsIllegalArgumentExceptionThatNamesIt() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> SliceResult.decode("cycles=3"))
        .withMessageContaining("elapsed");
  }

  private static SliceResult result(long cycles, long elapsed, long cpu) {
    Histogram histogram = Histograms.create();
    histogram.recordValue(100);
    ProcessUsage usage = new ProcessUsage(cpu, Map.of("worker", cpu), 64, 7);
    return new SliceResult(cycles, elapsed, histogram, Histograms.create(), histogram, usage);
  }
}
