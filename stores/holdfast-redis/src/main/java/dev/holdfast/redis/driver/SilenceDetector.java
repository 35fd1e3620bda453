package dev.holdfast.redis.driver;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Detects that a server has stopped responding, without a timer for every command.
 *
 * <p>A server replies in the order of the commands, so a connection that delivers any reply is
 * alive, however long its backlog is. A periodic check, nine times per timeout, compares the number
 * of commands with the number of replies. The server is considered silent when eight checks in a
 * row find a command pending and no new reply. An idle connection has no timer.
 *
 * <p>A late check means that this process was paused and replies may be unread, so the count of
 * silent checks restarts.
 *
 * <p>The counters are atomic; the other fields are confined to the scheduler's thread.
 */
final class SilenceDetector {

  private static final int SILENT_CHECKS_MAX = 8;

  private final Scheduler scheduler;
  private final TimeSource time;
  private final long intervalNanos;
  private final Runnable onSilence;
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong replied = new AtomicLong();
  private final AtomicBoolean running = new AtomicBoolean();

  private long sentAtLastCheck;
  private long repliedAtLastCheck;
  private long lastCheckNanos;
  private int silentChecks;
  private volatile boolean stopped;

  SilenceDetector(Scheduler scheduler, TimeSource time, Duration timeout, Runnable onSilence) {
    this.scheduler = scheduler;
    this.time = time;
    this.intervalNanos = timeout.toNanos() / (SILENT_CHECKS_MAX + 1);
    this.onSilence = onSilence;
  }

  /** Records that a command is being sent. */
  void onSend() {
    sent.incrementAndGet();
    start();
  }

  /** Records that a command has completed, with a reply or a failure. */
  void onReply() {
    replied.incrementAndGet();
  }

  /** The number of replies so far. */
  long replyCount() {
    return replied.get();
  }

  /** Stops detecting silence. */
  void stop() {
    stopped = true;
  }

  private void start() {
    if (!running.get() && running.compareAndSet(false, true)) {
      Scheduler.Timer _ = scheduler.schedule(this::firstCheck, 0);
    }
  }

  private void firstCheck() {
    lastCheckNanos = time.nanos();
    check();
  }

  private void check() {
    if (stopped) {
      return;
    }
    long nowNanos = time.nanos();
    long replies = replied.get();
    long commands = sent.get();
    boolean paused = nowNanos - lastCheckNanos > 2 * intervalNanos;
    boolean silent = !paused && replies == repliedAtLastCheck && replies < sentAtLastCheck;
    silentChecks = silent ? silentChecks + 1 : 0;
    if (silentChecks == SILENT_CHECKS_MAX) {
      stopped = true;
      onSilence.run();
      return;
    }
    // Stop the timer only after a whole interval without commands. Otherwise every command would
    // have to wake the scheduler's thread.
    boolean idle = replies == commands && commands == sentAtLastCheck;
    lastCheckNanos = nowNanos;
    repliedAtLastCheck = replies;
    sentAtLastCheck = commands;
    if (idle) {
      running.set(false);
      // A concurrent sender may have seen the flag still set, and so not scheduled a check.
      if (sent.get() != replied.get()) {
        start();
      }
      return;
    }
    Scheduler.Timer _ = scheduler.schedule(this::check, intervalNanos);
  }
}
