package dev.holdfast.engine.flow;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.store.support.CallBurst;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;

/**
 * Runs a long list of tasks on the timer thread in slices of limited size, so that a session
 * renewal that becomes due can run between two slices. The store calls of a slice are one {@link
 * CallBurst}.
 */
public final class SlicedRunner {

  private static final Logger LOGGER = System.getLogger(SlicedRunner.class.getName());
  private static final int SLICE_SIZE = 256;

  private SlicedRunner() {}

  /** Called on the timer. The tasks run in order. */
  public static void run(List<Runnable> tasks, Scheduler scheduler) {
    run(tasks, 0, scheduler);
  }

  private static void run(List<Runnable> tasks, int from, Scheduler scheduler) {
    int to = Math.min(from + SLICE_SIZE, tasks.size());
    CallBurst.run(() -> runSlice(tasks.subList(from, to)));
    if (to < tasks.size()) {
      var _ = scheduler.schedule(() -> run(tasks, to, scheduler), 0);
    }
  }

  private static void runSlice(List<Runnable> slice) {
    for (Runnable task : slice) {
      try {
        task.run();
      } catch (RuntimeException | Error bug) {
        LOGGER.log(Level.ERROR, "A timer task failed", bug);
      }
    }
  }
}
