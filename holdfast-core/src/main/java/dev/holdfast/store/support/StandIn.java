package dev.holdfast.store.support;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.concurrent.CompletableFuture.AsynchronousCompletionTask;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.RecursiveAction;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A thread that runs one task of a pool that can add no thread, while its last worker awaits a
 * latch. The task that opens the latch could otherwise never run. One task runs at a time: the next
 * starts when it has ended, or awaits a latch too.
 */
final class StandIn extends Thread {

  private static final int MAX_THREADS = 4096;
  private static final long POLL_NANOS = MILLISECONDS.toNanos(20);
  private static final AtomicInteger THREADS = new AtomicInteger();

  private final Runnable task;
  private final CountDownLatch endedOrWaiting = new CountDownLatch(1);

  private StandIn(Runnable task) {
    super(null, null, "holdfast-stand-in", 0, /* inheritThreadLocals= */ false);
    this.task = task;
    setDaemon(true);
  }

  /** Runs the tasks of the calling worker's pool on stand-ins, until the event has happened. */
  static void runTasksUntil(Signal.Wait event) throws InterruptedException {
    StandIn running = null;
    while (!event.await(0)) {
      if (running == null || running.endedOrWaiting.await(POLL_NANOS, NANOSECONDS)) {
        running = startNext();
        if (running == null && event.await(POLL_NANOS)) {
          return;
        }
      }
    }
  }

  /** Called by any thread that is about to await a latch. */
  static void onWait() {
    if (Thread.currentThread() instanceof StandIn standIn) {
      standIn.endedOrWaiting.countDown();
    }
  }

  /** Takes only the tasks of {@code CompletableFuture}, because others may need their pool. */
  private static @Nullable StandIn startNext() {
    ForkJoinTask<?> next = THREADS.get() < MAX_THREADS ? Queues.poll() : null;
    StandIn started = null;
    try {
      if (next instanceof AsynchronousCompletionTask && next instanceof Runnable task) {
        StandIn standIn = new StandIn(task);
        standIn.start();
        started = standIn;
      }
    } finally {
      if (next != null && started == null) {
        var _ = next.fork();
      }
    }
    return started;
  }

  @Override
  public void run() {
    THREADS.incrementAndGet();
    try {
      task.run();
    } finally {
      THREADS.decrementAndGet();
      endedOrWaiting.countDown();
    }
  }

  /** The JDK offers a pool's queues only to the subclasses of its tasks. */
  private abstract static class Queues extends RecursiveAction {
    static @Nullable ForkJoinTask<?> poll() {
      return pollTask();
    }
  }
}
