package dev.holdfast.engine.session;

import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Logs the first warnings of each period, and the number of the others when the period ends.
 *
 * <p>Thread-safe, and never blocks: only the writer calls the logging framework. While that is
 * blocked, warnings are counted instead of queued. Only the timer is called under the mutex.
 */
public final class LimitedLog {

  private final Logger logger;
  private final int limit;
  private final Duration period;
  private final TimeSource time;
  private final TimerSlot timer;
  private final Executor writer;

  private final ReentrantLock mutex = new ReentrantLock();
  // All guarded by mutex.
  private long periodEndNanos;
  private int admitted;
  private int unwritten;
  private CompletableFuture<Boolean> written = CompletableFuture.completedFuture(true);
  private long suppressed;
  private @Nullable Supplier<String> lastSuppressed;

  LimitedLog(
      Logger logger,
      int limit,
      Duration period,
      TimeSource time,
      Scheduler scheduler,
      Executor writer) {
    this.logger = logger;
    this.limit = limit;
    this.period = period;
    this.time = time;
    this.timer = new TimerSlot(scheduler);
    this.writer = writer;
  }

  /** Logs or counts a warning. The writer evaluates the text, possibly much later. */
  public void warn(Supplier<String> text, @Nullable Throwable trace) {
    long nowNanos = time.nanos();
    mutex.lock();
    try {
      if (admitted == 0 || nowNanos - periodEndNanos >= 0) {
        periodEndNanos = nowNanos + period.toNanos();
        admitted = 0;
      }
      if (admitted >= limit || unwritten > limit) {
        lastSuppressed = text;
        if (suppressed++ == 0) {
          timer.schedule(this::summarize, periodEndNanos - nowNanos);
        }
        return;
      }
      admitted++;
      countUnwritten();
    } finally {
      mutex.unlock();
    }
    writer.execute(() -> write(text, trace));
  }

  /** Logs the count now. Completes when everything is written. */
  CompletableFuture<?> close() {
    timer.close();
    summarize();
    mutex.lock();
    try {
      return written;
    } finally {
      mutex.unlock();
    }
  }

  private void summarize() {
    long count;
    Supplier<String> last;
    mutex.lock();
    try {
      last = lastSuppressed;
      if (last == null) {
        return;
      }
      if (unwritten > limit + 1) {
        timer.schedule(this::summarize, period.toNanos());
        return;
      }
      count = suppressed;
      suppressed = 0;
      lastSuppressed = null;
      countUnwritten();
    } finally {
      mutex.unlock();
    }
    Supplier<String> text =
        () ->
            "Warnings suppressed by the limit of %s in %s: %s. The last one: %s"
                .formatted(limit, DurationText.of(period), count, last.get());
    writer.execute(() -> write(text, null));
  }

  /** Lock names often contain user input, which must not start a line of the log. */
  public static String oneLine(String text) {
    return text.replaceAll("\\p{Cc}", " ");
  }

  private void countUnwritten() {
    if (unwritten++ == 0) {
      written = new CompletableFuture<>();
    }
  }

  private void write(Supplier<String> text, @Nullable Throwable trace) {
    try {
      logger.log(Level.WARNING, () -> oneLine(text.get()), trace);
    } finally {
      CompletableFuture<Boolean> done;
      mutex.lock();
      try {
        done = --unwritten == 0 ? written : null;
      } finally {
        mutex.unlock();
      }
      if (done != null) {
        done.complete(true);
      }
    }
  }
}
