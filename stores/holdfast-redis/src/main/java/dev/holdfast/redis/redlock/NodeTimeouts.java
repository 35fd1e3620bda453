package dev.holdfast.redis.redlock;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.support.SlowStart;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Times out the calls that wait for a quorum of Redlock nodes. All timeouts have the same duration
 * and so expire in FIFO order, which lets one timer serve them all. A timer per call would wake the
 * timer thread several times for every lock. Thread-safe.
 */
final class NodeTimeouts {

  /** One pending timeout. */
  static final class Timeout {

    private final long deadlineNanos;
    private final Serial serial;
    // Null once cancelled.
    private volatile @Nullable Runnable onTimeout;

    private Timeout(long deadlineNanos, Serial serial, Runnable onTimeout) {
      this.deadlineNanos = deadlineNanos;
      this.serial = serial;
      this.onTimeout = onTimeout;
    }

    void cancel() {
      onTimeout = null;
    }

    private void fire() {
      Runnable task = onTimeout;
      if (task != null) {
        serial.run(task);
      }
    }
  }

  private final RedlockContext redlock;
  private final Duration duration;
  private final SlowStart slowStart;
  private final Queue<Timeout> timeouts = new ConcurrentLinkedQueue<>();

  /** Whether the timer is set, or about to be. */
  private final AtomicBoolean checkScheduled = new AtomicBoolean();

  NodeTimeouts(RedlockContext redlock, Duration duration) {
    this.redlock = redlock;
    this.duration = duration;
    this.slowStart = redlock.context().slowStart();
  }

  /**
   * Starts a timeout.
   *
   * @param onTimeout runs on the serial executor, unless the timeout is cancelled first
   */
  Timeout start(Serial serial, Runnable onTimeout) {
    Timeout timeout = new Timeout(redlock.now() + duration.toNanos(), serial, onTimeout);
    timeouts.add(timeout);
    if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
      scheduleCheck(duration.toNanos());
    }
    return timeout;
  }

  private void scheduleCheck(long nanos) {
    Scheduler.Timer _ = redlock.schedule(this::fireExpired, Duration.ofNanos(nanos));
  }

  private void fireExpired() {
    Timeout next = firstActive();
    while (next != null) {
      long startNanos = next.deadlineNanos - duration.toNanos();
      long remaining = next.deadlineNanos - redlock.now() + slowStart.nanosSince(startNanos);
      if (remaining > 0) {
        scheduleCheck(remaining);
        return;
      }
      timeouts.remove(next);
      next.fire();
      next = firstActive();
    }
    checkScheduled.set(false);
    // A concurrent start() may have seen the flag still set, and so not scheduled a check.
    if (!timeouts.isEmpty() && checkScheduled.compareAndSet(false, true)) {
      scheduleCheck(duration.toNanos());
    }
  }

  /** Returns the first timeout that is not cancelled, and drops those before it. */
  private @Nullable Timeout firstActive() {
    Timeout first = timeouts.peek();
    while (first != null && first.onTimeout == null) {
      timeouts.remove(first);
      first = timeouts.peek();
    }
    return first;
  }
}
