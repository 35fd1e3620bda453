package dev.holdfast.engine.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.ResourceBundle;
import org.junit.jupiter.api.Test;

class LimitedLogTest {

  private static final Duration PERIOD = Duration.ofMinutes(1);

  private final ManualTime time = new ManualTime();
  private final Queue<Runnable> writer = new ArrayDeque<>();
  private final List<String> lines = new ArrayList<>();
  private final LimitedLog log = new LimitedLog(new Lines(), 2, PERIOD, time, time, writer::add);

  private void warn(String... texts) {
    for (String text : texts) {
      log.warn(() -> text, null);
    }
  }

  private List<String> write() {
    while (!writer.isEmpty()) {
      writer.remove().run();
    }
    return lines;
  }

  @Test
  void endOfThePeriod_logsTheCount_andAdmitsMore() {
    warn("a", "b", "c", "d", "e");
    assertThat(write()).containsExactly("a", "b");
    time.advance(PERIOD);
    warn("f");
    var closed = log.close();

    assertThat(closed).isNotDone();
    assertThat(write())
        .containsExactly(
            "a", "b", "Warnings suppressed by the limit of 2 in 1m: 3. The last one: e", "f");
    assertThat(closed).isDone();
  }

  @Test
  void blockedWriter_hasABoundedQueue_andNoWarningGoesUncounted() {
    for (int i = 0; i < 100; i++) {
      warn("1", "1", "1");
      time.advance(PERIOD);
    }
    assertThat(writer).hasSizeLessThanOrEqualTo(4);
    write();
    time.advance(PERIOD);

    assertThat(
            write().stream()
                .mapToInt(line -> Integer.parseInt(line.replaceAll(".*1m: |\\..*", "")))
                .sum())
        .isEqualTo(300);
  }

  private final class Lines implements System.Logger {
    @Override
    public String getName() {
      return "test";
    }

    @Override
    public boolean isLoggable(Level level) {
      return true;
    }

    @Override
    public void log(Level level, ResourceBundle bundle, String message, Throwable thrown) {
      lines.add(message);
    }

    @Override
    public void log(Level level, ResourceBundle bundle, String format, Object... parameters) {
      lines.add(format);
    }
  }
}
