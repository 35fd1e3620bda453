package dev.holdfast.spi;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A lock-free serial executor with no thread of its own. Tasks run one at a time in FIFO order: a
 * thread that finds it idle runs its own task and all that are submitted meanwhile.
 *
 * <p>Thread-safe. Each task happens-before the next, so state confined to tasks needs no
 * synchronization. Tasks must not block.
 */
public final class Serial {

  private static final Logger LOGGER = System.getLogger(Serial.class.getName());

  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  /** The number of queued or running tasks. The thread that raises it from 0 runs them. */
  private final AtomicInteger pending = new AtomicInteger();

  /** Creates an idle executor. */
  public Serial() {}

  /**
   * Runs a task on this thread if the executor is idle, and queues it otherwise. Tasks never nest:
   * one submitted by another runs after it.
   *
   * @param task must not block; an exception is logged and does not affect later tasks
   */
  public void run(Runnable task) {
    tasks.add(task);
    if (pending.getAndIncrement() != 0) {
      return;
    }
    do {
      Runnable next = tasks.poll();
      if (next != null) {
        runLogged(next);
      }
    } while (pending.decrementAndGet() != 0);
  }

  private static void runLogged(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error failure) {
      LOGGER.log(Level.ERROR, "A store task failed", failure);
    }
  }
}
