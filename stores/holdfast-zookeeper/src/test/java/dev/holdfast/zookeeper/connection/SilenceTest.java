package dev.holdfast.zookeeper.connection;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SilenceTest {
  private static final Duration TTL = Duration.ofSeconds(10);

  private long millis;
  private final Silence silence = new Silence(() -> MILLISECONDS.toNanos(millis));

  /** Times are in milliseconds from the last proven renewal. */
  @ParameterizedTest
  @CsvSource({
    "idle holder,                   10000,    5,   3333, true",
    "shortest TTL in the manual,     8000,    5,   2667, true",
    "short TTL,                      6000,    5,   2000, false",
    "call before the renewal,       10000, 3000,   3333, false",
    "ensemble behind one address,   10000, 3005,   4000, false",
    "unreported reply,              10000,    5,   7000, false",
    "long TTL,                     300000, 70000, 100000, true",
    "end within the safety margin, 300000, 97000, 100000, false"
  })
  void apacheClient_isReliedOn_onlyIfTheLeasesOutlastItsReconnect(
      String situation, long ttl, long heard, long now, boolean inTime) {
    millis = heard;
    silence.onActivity();
    millis = now;

    assertThat(silence.endsInTime(Duration.ofMillis(ttl), 0, 0)).as(situation).isEqualTo(inTime);
  }

  @Test
  void distantServer_leavesNoTimeForTheApacheClientsReconnect() {
    millis = 300;
    silence.onActivity();
    millis = 3333;

    assertThat(silence.endsInTime(TTL, 0, MILLISECONDS.toNanos(5))).isTrue();
    assertThat(silence.endsInTime(TTL, 0, MILLISECONDS.toNanos(300))).isFalse();
  }

  @Test
  void loss_isExplainedOnlyByALongSilenceWithATimeout() {
    millis = 7000;
    assertThat(silence.explainsLoss(TTL)).as("only pings were sent").isFalse();
    silence.onUnanswered();
    assertThat(silence.explainsLoss(TTL)).isTrue();
    silence.onActivity();
    millis += 2000;
    silence.onUnanswered();
    assertThat(silence.explainsLoss(TTL)).as("the silence is short").isFalse();
  }
}
