package dev.holdfast.engine.session;

import dev.holdfast.LockListener;
import dev.holdfast.spi.TimeSource;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells one listener what happens: one event at a time, in the order in which they were added, on
 * the callback executor. So a listener that blocks costs one thread.
 *
 * <p>Whoever adds an event never waits. While the listener is behind, up to {@link #CAPACITY}
 * events are kept for it and further ones are dropped, which is logged with their number.
 *
 * <p>Thread-safe; the mutex is never held while calling out.
 */
final class ListenerQueue {

  static final int CAPACITY = 16_384;

  /** Events after which the thread is given back, so that listeners share a small executor. */
  private static final int BATCH_SIZE = 64;

  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final LockListener listener;
  private final Executor executor;
  private final TimeSource time;
  private final Consumer<String> warn;

  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex.
  private final ArrayDeque<Consumer<LockListener>> events = new ArrayDeque<>();
  // Guarded by mutex: whether a task is on its way to the executor, or runs there.
  private boolean scheduled;
  // Guarded by mutex: when that task was given to the executor, or took its present event.
  private long sinceNanos;
  // Guarded by mutex: whether it was told that the listener is slow, since it was last up to date.
  private boolean slowWarned;
  // Guarded by mutex: events since the listener was last up to date.
  private long dropped;

  /**
   * Begins with nothing to tell.
   *
   * @param warn writes a warning to the log
   */
  ListenerQueue(LockListener listener, Executor executor, TimeSource time, Consumer<String> warn) {
    this.listener = listener;
    this.executor = executor;
    this.time = time;
    this.warn = warn;
  }

  /** Adds an event, or drops it. */
  void add(Consumer<LockListener> event) {
    boolean mustSchedule;
    boolean firstDropped = false;
    boolean slow = false;
    long nowNanos = time.nanos();
    mutex.lock();
    try {
      if (events.size() < CAPACITY) {
        events.addLast(event);
      } else {
        dropped++;
        firstDropped = dropped == 1;
      }
      mustSchedule = !scheduled;
      if (mustSchedule) {
        scheduled = true;
        sinceNanos = nowNanos;
      } else if (!slowWarned && nowNanos - sinceNanos > SLOW_NANOS) {
        slow = true;
        slowWarned = true;
      }
    } finally {
      mutex.unlock();
    }
    if (slow) {
      warn.accept(
          name()
              + " has been handling one event for more than 10 seconds; later events are queued");
    }
    if (firstDropped) {
      warn.accept(
          name() + " is " + CAPACITY + " events behind; more are dropped until it has caught up");
    }
    if (mustSchedule) {
      executor.execute(this::deliverBatch);
    }
  }

  /** On the callback executor. */
  private void deliverBatch() {
    for (int i = 0; i < BATCH_SIZE; i++) {
      Consumer<LockListener> event = pollEvent();
      if (event == null) {
        return;
      }
      Callbacks.runLogged(() -> event.accept(listener));
    }
    executor.execute(this::deliverBatch);
  }

  private @Nullable Consumer<LockListener> pollEvent() {
    long nowNanos = time.nanos();
    long droppedCount = 0;
    Consumer<LockListener> event;
    mutex.lock();
    try {
      event = events.pollFirst();
      sinceNanos = nowNanos;
      if (event == null) {
        scheduled = false;
        slowWarned = false;
        droppedCount = dropped;
        dropped = 0;
      }
    } finally {
      mutex.unlock();
    }
    if (droppedCount > 0) {
      warn.accept(name() + " has caught up; " + droppedCount + " events were dropped");
    }
    return event;
  }

  /** Its class, because its text may be anything. */
  private String name() {
    return "Listener " + listener.getClass().getName();
  }
}
