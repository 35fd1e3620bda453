package dev.holdfast.store.support;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.session.ManualTime;
import dev.holdfast.spi.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SlowStartTest {

  private static final Duration TIMEOUT = ofSeconds(2);

  private final ManualTime time = new ManualTime();
  private boolean busy;
  private int samples;
  private int timeouts;
  private final SlowStart start =
      new SlowStart(
          time,
          time,
          caller -> {
            samples++;
            return busy;
          });

  private Scheduler.Timer startTimeout() {
    return start.timeouts(time).schedule(() -> timeouts++, TIMEOUT.toNanos());
  }

  private void work(Duration duration) {
    busy = true;
    time.advance(duration);
    busy = false;
  }

  private void assertTimesOutAfterAbout(Duration wait) {
    time.advance(wait.minusMillis(1));
    assertThat(timeouts).isZero();
    time.advance(ofMillis(150));
    assertThat(timeouts).isOne();
  }

  @Test
  void idleClient_timesOutOnTime_andIsNoLongerSampled() {
    start.observe();
    startTimeout();

    time.advance(TIMEOUT);

    assertThat(timeouts).isOne();
    assertThat(samples).isEqualTo(SlowStart.IDLE_SAMPLES_MAX);
  }

  @Test
  void clientThatOnlyReads_isSampledOnlyForItsFirstQuery() {
    for (int i = 0; i < 3; i++) {
      start.observeQuery();
      time.advance(TIMEOUT);
    }

    assertThat(samples).isEqualTo(SlowStart.IDLE_SAMPLES_MAX);
  }

  @Test
  void timeout_countsOnlyTheWaits_alsoAfterALongOneWhileConnecting() {
    start.observe();
    start.continueUntil(new CompletableFuture<>());
    startTimeout();

    time.advance(ofMillis(1_500));
    work(ofSeconds(10));

    assertTimesOutAfterAbout(ofMillis(500));
  }

  @Test
  void earlierWork_extendsNoLaterTimeout() {
    start.observe();
    work(ofSeconds(10));
    startTimeout();

    assertTimesOutAfterAbout(TIMEOUT);
  }

  @Test
  void workAfterTheStart_extendsNothing() {
    start.end();
    start.observe();
    startTimeout();

    work(TIMEOUT);

    assertThat(timeouts).isOne();
    assertThat(samples).isZero();
  }

  @Test
  void endlessWork_extendsATimeoutByAMinute() {
    start.observe();
    startTimeout();
    busy = true;

    assertTimesOutAfterAbout(TIMEOUT.plusMinutes(1));
  }

  @Test
  void postponedTimeout_canBeCancelled() {
    start.observe();
    Scheduler.Timer timer = startTimeout();
    work(ofSeconds(5));

    timer.cancel();
    time.advance(ofSeconds(5));

    assertThat(timeouts).isZero();
  }

  @Test
  void attempt_isRepeated_onlyIfTheStartHasTakenMostOfItsTimeout() {
    long startNanos = time.nanos();
    start.observe();

    work(ofSeconds(1));
    assertThat(start.hasUsedUp(startNanos, TIMEOUT)).isFalse();
    work(ofSeconds(1));
    assertThat(start.hasUsedUp(startNanos, TIMEOUT)).isTrue();
    time.advance(TIMEOUT);
    assertThat(start.hasUsedUp(startNanos, TIMEOUT)).isFalse();
  }
}
