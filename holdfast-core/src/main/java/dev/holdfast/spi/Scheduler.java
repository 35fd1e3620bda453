package dev.holdfast.spi;

/**
 * The timer shared by the engine and its store.
 *
 * <p>Thread-safe. Tasks run sequentially on one thread, so they must be short and must not block or
 * run application code.
 */
public interface Scheduler {

  /**
   * Runs a task once after a delay.
   *
   * @param task what to run; an exception that it throws is logged
   * @param delayNanos nanoseconds from now; zero or negative means as soon as possible
   * @return a handle to cancel the task
   */
  Timer schedule(Runnable task, long delayNanos);

  /** A task that was scheduled. Thread-safe. */
  interface Timer {

    /** Cancels the task unless it has started. */
    void cancel();
  }
}
