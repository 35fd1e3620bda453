package dev.holdfast.redis.redlock;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Serial;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Tells those who wait for answers when nodes have had their time. All wait for the same time and
 * so end in the order in which they began: one timer does for all of them. One for each would wake
 * the timer's thread several times for every lock.
 */
final class NodeTimeouts {

  /** Somebody who waits. */
  static final class Timeout {

    private final long deadlineNanos;
    private final Serial serial;
    // Null when nobody waits any more.
    private volatile @Nullable Runnable onTimeout;

    private Timeout(long deadlineNanos, Serial serial, Runnable onTimeout) {
      this.deadlineNanos = deadlineNanos;
      this.serial = serial;
      this.onTimeout = onTimeout;
    }

    /** All answers are there. */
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
  private final Queue<Timeout> timeouts = new ConcurrentLinkedQueue<>();

  /** Whether the timer is set, or about to be. */
  private final AtomicBoolean running = new AtomicBoolean();

  NodeTimeouts(RedlockContext redlock, Duration duration) {
    this.redlock = redlock;
    this.duration = duration;
  }

  /**
   * Begins to wait.
   *
   * @param onTimeout run on the serial unless the wait has ended by then
   */
  Timeout start(Serial serial, Runnable onTimeout) {
    Timeout timeout = new Timeout(redlock.now() + duration.toNanos(), serial, onTimeout);
    timeouts.add(timeout);
    if (!running.get() && running.compareAndSet(false, true)) {
      scheduleCheck(duration.toNanos());
    }
    return timeout;
  }

  private void scheduleCheck(long nanos) {
    Scheduler.Timer unused = redlock.schedule(this::fireExpired, Duration.ofNanos(nanos));
  }

  private void fireExpired() {
    Timeout next = firstActive();
    while (next != null) {
      long remaining = next.deadlineNanos - redlock.now();
      if (remaining > 0) {
        scheduleCheck(remaining);
        return;
      }
      timeouts.remove(next);
      next.fire();
      next = firstActive();
    }
    running.set(false);
    // Somebody may have begun in this moment and seen the timer running.
    if (!timeouts.isEmpty() && running.compareAndSet(false, true)) {
      scheduleCheck(duration.toNanos());
    }
  }

  /** The first who still waits; those before are forgotten. */
  private @Nullable Timeout firstActive() {
    Timeout first = timeouts.peek();
    while (first != null && first.onTimeout == null) {
      timeouts.remove(first);
      first = timeouts.peek();
    }
    return first;
  }
}
