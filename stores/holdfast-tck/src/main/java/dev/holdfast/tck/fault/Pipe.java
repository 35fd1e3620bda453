package dev.holdfast.tck.fault;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.locks.ReentrantLock;

/**
 * One direction of a connection: a FIFO queue with latency. Thread-safe. A message is a task, and
 * delivering it runs the task on the scheduler's thread.
 */
final class Pipe {

  private final TimeSource time;
  private final Scheduler scheduler;
  private final ReentrantLock mutex = new ReentrantLock();

  // Guarded by the mutex.
  private final Queue<Runnable> messages = new ArrayDeque<>();
  private long lastArrivalNanos;
  private boolean hasSentMessage;

  Pipe(TimeSource time, Scheduler scheduler) {
    this.time = time;
    this.scheduler = scheduler;
  }

  void send(Runnable message, Duration delay) {
    mutex.lock();
    try {
      long now = time.nanos();
      long delayNanos = Math.max(0, delay.toNanos());
      if (hasSentMessage) {
        // A message must not overtake an earlier one.
        delayNanos = Math.max(delayNanos, lastArrivalNanos - now);
      }
      hasSentMessage = true;
      lastArrivalNanos = now + delayNanos;
      messages.add(message);
      scheduler.schedule(this::deliverOne, delayNanos);
    } finally {
      mutex.unlock();
    }
  }

  /**
   * Delivers the oldest message, not a specific one, so FIFO order holds even if the scheduler
   * reorders tasks that are due at the same time.
   */
  private void deliverOne() {
    Runnable message;
    mutex.lock();
    try {
      message = messages.poll();
    } finally {
      mutex.unlock();
    }
    if (message != null) {
      message.run();
    }
  }
}
