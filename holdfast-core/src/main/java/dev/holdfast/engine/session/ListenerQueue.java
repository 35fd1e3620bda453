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
 * Delivers events to one listener, one at a time and in FIFO order, on the callback executor. A
 * listener that blocks therefore occupies one thread.
 *
 * <p>Adding an event never blocks. Up to {@link #CAPACITY} events are buffered; further ones are
 * dropped, and their number is logged.
 *
 * <p>Thread-safe; the mutex is never held while calling out.
 */
final class ListenerQueue {

  static final int CAPACITY = 16_384;

  /**
   * The maximum number of events that one executor task delivers, so that several listeners can
   * share a small executor.
   */
  private static final int BATCH_SIZE = 64;

  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final LockListener listener;
  private final Executor executor;
  private final TimeSource time;
  private final Consumer<String> warn;

  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex.
  private final ArrayDeque<Consumer<LockListener>> events = new ArrayDeque<>();
  // Guarded by mutex: whether a delivery task is submitted or running.
  private boolean scheduled;
  // Guarded by mutex: when that task was submitted, or started its current event.
  private long sinceNanos;
  // Guarded by mutex: whether the slow-listener warning was logged since the queue was last empty.
  private boolean slowWarned;
  // Guarded by mutex: the events dropped since the queue was last empty.
  private long dropped;

  /**
   * Creates an empty queue.
   *
   * @param warn logs a warning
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

  /** Runs on the callback executor. */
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

  /**
   * Names the listener by its class, because its {@code toString} is application code and could
   * block or throw.
   */
  private String name() {
    return "Listener " + listener.getClass().getName();
  }
}
