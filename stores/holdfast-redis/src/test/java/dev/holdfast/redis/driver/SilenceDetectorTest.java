package dev.holdfast.redis.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.TimeSource;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SilenceDetectorTest {

  private static final Duration TIMEOUT = Duration.ofMillis(900);

  private final VirtualTime time = new VirtualTime();
  private long pausedNanos;
  private final AtomicInteger silenceReports = new AtomicInteger();
  private final SilenceDetector detector =
      new SilenceDetector(time, new PausableTime(), TIMEOUT, silenceReports::incrementAndGet);

  /** A clock that can jump ahead without running timers, as in a process pause. */
  private final class PausableTime implements TimeSource {
    @Override
    public long nanos() {
      return time.nanos() + pausedNanos;
    }

    @Override
    public long wallMillis() {
      return time.wallMillis();
    }
  }

  private void advance(long millis) {
    time.advance(Duration.ofMillis(millis));
  }

  @Test
  void missingReply_isDetectedOnceWithinTheTimeout() {
    detector.onSend();
    advance(790);
    assertThat(silenceReports).hasValue(0);
    advance(110);
    assertThat(silenceReports).hasValue(1);
    advance(5_000);
    assertThat(silenceReports).hasValue(1);
  }

  @Test
  void timelyReplies_areNotSilence() {
    for (int i = 0; i < 50; i++) {
      detector.onSend();
      advance(700);
      detector.onReply();
    }
    assertThat(silenceReports).hasValue(0);
  }

  @Test
  void continuedSendsWithoutReplies_areReportedAsSilence() {
    for (int i = 0; i < 100; i++) {
      detector.onSend();
    }
    for (int i = 0; i < 99; i++) {
      detector.onReply();
    }
    for (int i = 0; i < 90 && silenceReports.get() == 0; i++) {
      detector.onSend();
      advance(10);
    }
    assertThat(silenceReports).hasValue(1);
  }

  @Test
  void slowButSteadyReplies_areNotSilence() {
    for (int i = 0; i < 70; i++) {
      detector.onSend();
    }
    for (int i = 0; i < 1_000; i++) {
      advance(10);
      detector.onReply();
      detector.onSend();
    }
    assertThat(silenceReports).hasValue(0);
  }

  @Test
  void backlogLongerThanTimeout_isNotSilence_untilRepliesStop() {
    for (int i = 0; i < 1_000; i++) {
      detector.onSend();
    }
    for (int i = 0; i < 900; i++) {
      advance(10);
      detector.onReply();
    }
    assertThat(silenceReports).hasValue(0);

    advance(900);

    assertThat(silenceReports).hasValue(1);
  }

  @Test
  void quickReplies_shareOneTimer() {
    for (int i = 0; i < 50; i++) {
      detector.onSend();
      detector.onReply();
      advance(10);
      assertThat(time.pending()).isOne();
    }
  }

  @Test
  void idleConnection_hasNoTimer() {
    detector.onSend();
    detector.onReply();
    advance(1_000);
    assertThat(time.pending()).isZero();
  }

  @Test
  void processPause_restartsTheTimeout() {
    detector.onSend();
    advance(50);
    pausedNanos = Duration.ofMinutes(1).toNanos();
    advance(700);
    assertThat(silenceReports).hasValue(0);
    detector.onReply();
    advance(5_000);
    assertThat(silenceReports).hasValue(0);
  }

  @Test
  void stoppedDetector_reportsNothing() {
    detector.onSend();
    detector.stop();
    advance(5_000);
    assertThat(silenceReports).hasValue(0);
  }
}
