package dev.holdfast.engine.session;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Scheduler.Timer;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Clocks and a timer that the test advances manually. Not thread-safe. */
public final class ManualTime implements TimeSource, Scheduler {

  private static final int TASKS_PER_INSTANT_MAX = 100_000;

  private record Task(Runnable action, long dueNanos, long scheduleOrder) {}

  private final List<Task> tasks = new ArrayList<>();
  private long nanos = Long.MAX_VALUE - 1_000_000;
  private long wallNanos = 1_800_000_000_000_000_000L;
  private long scheduledCount;

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public long wallMillis() {
    return wallNanos / 1_000_000;
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    Task entry = new Task(task, nanos + Math.max(0, delayNanos), scheduledCount++);
    tasks.add(entry);
    return () -> tasks.remove(entry);
  }

  /** Advances the clocks, and runs the tasks that become due, in order. */
  public void advance(Duration duration) {
    long end = nanos + duration.toNanos();
    int tasksAtThisInstant = 0;
    while (true) {
      Task next =
          tasks.stream()
              .filter(task -> task.dueNanos() - end <= 0)
              .min(
                  Comparator.<Task>comparingLong(task -> task.dueNanos() - nanos)
                      .thenComparingLong(Task::scheduleOrder))
              .orElse(null);
      if (next == null) {
        moveClocks(end - nanos);
        return;
      }
      tasksAtThisInstant = next.dueNanos() - nanos > 0 ? 1 : tasksAtThisInstant + 1;
      if (tasksAtThisInstant > TASKS_PER_INSTANT_MAX) {
        throw new AssertionError("A task keeps rescheduling itself without a delay");
      }
      tasks.remove(next);
      moveClocks(Math.max(0, next.dueNanos() - nanos));
      next.action().run();
    }
  }

  private void moveClocks(long byNanos) {
    nanos += byNanos;
    wallNanos += byNanos;
  }

  /** Simulates a process pause, in which both clocks advance but no task runs. */
  public void pause(Duration duration) {
    moveClocks(duration.toNanos());
  }

  /** Simulates a system suspend, in which only the wall clock advances. */
  public void suspend(Duration duration) {
    wallNanos += duration.toNanos();
  }

  int timerCount() {
    return tasks.size();
  }
}
