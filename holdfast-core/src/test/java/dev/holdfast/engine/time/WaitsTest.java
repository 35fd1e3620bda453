package dev.holdfast.engine.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WaitsTest {

  private static final Duration MAX_DURATION = Duration.ofSeconds(Long.MAX_VALUE, 999_999_999);

  @Test
  void longestWaits_saturate() {
    long max = Waits.MAX.toNanos();
    assertThat(Waits.checkedNanos(MAX_DURATION)).isEqualTo(max);
    assertThat(Waits.nanos(Long.MAX_VALUE, TimeUnit.DAYS)).isEqualTo(max);
    assertThat(Waits.nanos(Long.MAX_VALUE, TimeUnit.NANOSECONDS)).isEqualTo(max);
  }

  @Test
  void longestWaitAddedToAnyClockValue_staysInTheFuture() {
    for (long now : new long[] {Long.MIN_VALUE, -1, 0, Long.MAX_VALUE}) {
      long deadline = now + Waits.MAX.toNanos();
      assertThat(deadline - now).isPositive();
    }
  }

  @Test
  void negativeWait_isRejectedAsDuration_andMeansNoWaitWithTimeUnit() {
    assertThatThrownBy(() -> Waits.checkedNanos(Duration.ofNanos(-1)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("-1ns");
    assertThat(Waits.nanos(-5, TimeUnit.SECONDS)).isZero();
    assertThat(Waits.nanos(Long.MIN_VALUE, TimeUnit.DAYS)).isZero();
  }

  @Test
  void longestLeaseTimes_saturate() {
    assertThat(Waits.checkedLeaseTime(MAX_DURATION)).isEqualTo(Waits.MAX);
    assertThat(Waits.checkedLeaseTime(Long.MAX_VALUE, TimeUnit.DAYS)).contains(Waits.MAX);
  }

  @Test
  void leaseTimesBelowOneMillisecond_areRejected() {
    for (Duration invalid :
        new Duration[] {Duration.ZERO, Duration.ofNanos(999_999), Duration.ofSeconds(-1)}) {
      assertThatThrownBy(() -> Waits.checkedLeaseTime(invalid))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(DurationText.of(invalid));
    }
    assertThatThrownBy(() -> Waits.checkedLeaseTime(1, TimeUnit.MICROSECONDS))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> Waits.checkedLeaseTime(-2, TimeUnit.DAYS))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
