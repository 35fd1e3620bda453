package dev.holdfast.store.support;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;

/**
 * An event for which one thread waits. If that thread is a worker of a {@link ForkJoinPool}, the
 * pool is notified, so that it can run its tasks on another thread. Confined to the waiting thread.
 */
final class Signal {

  /** How long a blocked worker's queued tasks wait for another worker to steal them. */
  private static final long STEAL_NANOS = MILLISECONDS.toNanos(20);

  private static final long POLL_NANOS = MILLISECONDS.toNanos(5);

  /** A wait that parks the thread, and does nothing else. */
  private interface Wait {
    /** Returns whether the event has happened. */
    boolean await(long nanos) throws InterruptedException;
  }

  private final Wait event;

  private Signal(Wait event) {
    this.event = event;
  }

  /** The completion of a future. One that has no callbacks is polled. */
  static Signal of(Future<?> future) {
    CountDownLatch done = new CountDownLatch(1);
    if (!(future instanceof CompletableFuture<?> stage)) {
      return new Signal(
          nanos -> {
            for (long left = nanos; left > 0 && !future.isDone(); left -= POLL_NANOS) {
              var unused = done.await(Math.min(left, POLL_NANOS), NANOSECONDS);
            }
            return future.isDone();
          });
    }
    var unused =
        stage.handle(
            (value, failure) -> {
              done.countDown();
              return done;
            });
    return new Signal(nanos -> done.await(nanos, NANOSECONDS));
  }

  /** Returns false on timeout. */
  boolean await(long nanos) throws InterruptedException {
    return (nanos > 0 && ForkJoinTask.inForkJoinPool())
        ? new Blocker(event, nanos).run()
        : event.await(nanos);
  }

  /** Waits without a timeout, possibly for another task of the same pool. */
  void await() throws InterruptedException {
    ForkJoinPool pool = ForkJoinTask.getPool();
    if (pool == null) {
      parkUntilDone();
    } else {
      awaitOnWorker(pool.getPoolSize());
    }
  }

  /**
   * A pool adds a thread only if it counts no other worker as running, and it counts those that
   * wait for a lock. This worker's queued tasks could therefore starve, although the event depends
   * on them. While they remain, the worker reports itself as blocked again, up to once per worker.
   */
  private void awaitOnWorker(int reportsLeft) throws InterruptedException {
    Wait blocked =
        nanos -> {
          if (reportsLeft > 1 && hasStrandedTasks()) {
            awaitOnWorker(reportsLeft - 1);
          } else {
            parkUntilDone();
          }
          return true;
        };
    var unused = new Blocker(blocked, Long.MAX_VALUE).run();
  }

  /** Waits until the event has happened, the worker's queue is empty, or it stops shrinking. */
  private boolean hasStrandedTasks() throws InterruptedException {
    int queued = ForkJoinTask.getQueuedTaskCount();
    while (queued > 0 && !event.await(STEAL_NANOS)) {
      int before = queued;
      queued = ForkJoinTask.getQueuedTaskCount();
      if (queued == before) {
        return true;
      }
    }
    return false;
  }

  private void parkUntilDone() throws InterruptedException {
    var unused = event.await(Long.MAX_VALUE); // 292 years
  }

  /** One wait, during which the pool counts the worker as blocked. */
  private static final class Blocker implements ForkJoinPool.ManagedBlocker {

    private final Wait wait;
    private final long nanos;
    private boolean started;
    private boolean happened;

    Blocker(Wait wait, long nanos) {
      this.wait = wait;
      this.nanos = nanos;
    }

    boolean run() throws InterruptedException {
      try {
        ForkJoinPool.managedBlock(this);
      } catch (RejectedExecutionException | InterruptedException refusal) {
        if (started) {
          throw refusal;
        }
        // The pool has reached its thread limit, or is stopping. A release must still finish.
        block();
      }
      return happened;
    }

    @Override
    public boolean block() throws InterruptedException {
      started = true;
      happened = wait.await(nanos);
      return true;
    }

    @Override
    public boolean isReleasable() {
      return false;
    }
  }
}
