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
final class NodeTime {

  /** Somebody who waits. */
  static final class Wait {

    private final long endNanos;
    private final Serial serial;
    // Null when nobody waits any more.
    private volatile @Nullable Runnable overdue;

    private Wait(long endNanos, Serial serial, Runnable overdue) {
      this.endNanos = endNanos;
      this.serial = serial;
      this.overdue = overdue;
    }

    /** All answers are there. */
    void end() {
      overdue = null;
    }

    private void tell() {
      Runnable task = overdue;
      if (task != null) {
        serial.run(task);
      }
    }
  }

  private final RedlockParts parts;
  private final Duration time;
  private final Queue<Wait> waits = new ConcurrentLinkedQueue<>();

  /** Whether the timer is set, or about to be. */
  private final AtomicBoolean running = new AtomicBoolean();

  NodeTime(RedlockParts parts, Duration time) {
    this.parts = parts;
    this.time = time;
  }

  /**
   * Begins to wait.
   *
   * @param overdue run on the serial unless the wait has ended by then
   */
  Wait begin(Serial serial, Runnable overdue) {
    Wait wait = new Wait(parts.now() + time.toNanos(), serial, overdue);
    waits.add(wait);
    if (!running.get() && running.compareAndSet(false, true)) {
      set(time.toNanos());
    }
    return wait;
  }

  private void set(long nanos) {
    Scheduler.Timer unused = parts.schedule(this::look, Duration.ofNanos(nanos));
  }

  private void look() {
    Wait next = next();
    while (next != null) {
      long left = next.endNanos - parts.now();
      if (left > 0) {
        set(left);
        return;
      }
      waits.remove(next);
      next.tell();
      next = next();
    }
    running.set(false);
    // Somebody may have begun in this moment and seen the timer running.
    if (!waits.isEmpty() && running.compareAndSet(false, true)) {
      set(time.toNanos());
    }
  }

  /** The first who still waits; those before are forgotten. */
  private @Nullable Wait next() {
    Wait first = waits.peek();
    while (first != null && first.overdue == null) {
      waits.remove(first);
      first = waits.peek();
    }
    return first;
  }
}
