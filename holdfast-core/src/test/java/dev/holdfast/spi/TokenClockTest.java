package dev.holdfast.spi;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TokenClockTest {

  private static final long NOW = 1_841_665_174_996_750_336L;

  private final TokenClock clock = new TokenClock("zookeeper", Token.sequence(NOW) / 1_000);

  @Test
  void raiseTarget_coversTheElectionsOfARaisedZooKeeper_withoutAWarning() {
    assertThat(clock.raiseTarget(NOW)).isGreaterThan(NOW + Token.of(100L << 32, 0));
    assertThat(clock.warning(clock.raiseTarget(NOW))).isEmpty();
  }

  @Test
  void raiseTarget_liesBetweenTheClockAndTheHighestFloor() {
    assertThat(clock.lead(clock.raiseTarget(64_512))).isZero();
    assertThat(Token.sequence(clock.raiseTarget(Long.MAX_VALUE))).isEqualTo(Token.FLOOR_MAX);
  }

  @Test
  void swappedDigits_causeAWarningWithTheDistance() {
    assertThat(clock.warning(8_141_665_174_996_750_336L).orElseThrow()).contains("195 years ahead");
  }
}
