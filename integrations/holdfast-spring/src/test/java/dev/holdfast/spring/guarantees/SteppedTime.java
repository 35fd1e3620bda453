package dev.holdfast.spring.guarantees;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Clocks that move only when the test says so. Due tasks run on a timer thread, so that blocking
 * calls get their responses. The fields are guarded by this object.
 */
final class SteppedTime implements TimeSource, Scheduler {

  private record Task(Runnable action, long dueNanos, long order) {}

  private final List<Task> tasks = new ArrayList<>();
  private long nanos;
  private long endNanos;
  private long scheduled;
  private boolean advancing;

  SteppedTime() {
    Thread thread = new Thread(this::runTasks, "stepped-time");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public synchronized long nanos() {
    return nanos;
  }

  @Override
  public long wallMillis() {
    return 1_800_000_000_000L + nanos() / 1_000_000;
  }

  @Override
  public synchronized Timer schedule(Runnable action, long delayNanos) {
    Task task = new Task(action, nanos + Math.max(0, delayNanos), scheduled++);
    tasks.add(task);
    notifyAll();
    return () -> cancel(task);
  }

  private synchronized void cancel(Task task) {
    tasks.remove(task);
  }

  /** Returns when the tasks that become due have run, in order. */
  synchronized void advance(Duration duration) {
    endNanos += duration.toNanos();
    advancing = true;
    notifyAll();
    try {
      while (advancing) {
        wait();
      }
    } catch (InterruptedException interrupted) {
      throw new AssertionError(interrupted);
    }
  }

  private void runTasks() {
    try {
      while (true) {
        awaitTask().run();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized Runnable awaitTask() throws InterruptedException {
    while (true) {
      Task next =
          tasks.stream()
              .filter(it -> it.dueNanos() <= endNanos)
              .min(Comparator.comparingLong(Task::dueNanos).thenComparingLong(Task::order))
              .orElse(null);
      if (next != null) {
        tasks.remove(next);
        nanos = next.dueNanos();
        return next.action();
      }
      nanos = endNanos;
      advancing = false;
      notifyAll();
      wait();
    }
  }
}
