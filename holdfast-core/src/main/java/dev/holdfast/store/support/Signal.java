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
  private static final long FOREVER = Long.MAX_VALUE;

  /** A wait that parks the thread, and does nothing else. */
  interface Wait {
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
      return new Signal(nanos -> {
        for (long left = nanos; left > 0 && !future.isDone(); left -= POLL_NANOS) {
          var _ = done.await(Math.min(left, POLL_NANOS), NANOSECONDS);
        }
        return future.isDone();
      });
    }
    var _ =
        stage.handle((value, failure) -> {
          done.countDown();
          return done;
        });
    return new Signal(nanos -> {
      if (nanos != FOREVER) {
        return done.await(nanos, NANOSECONDS);
      }
      done.await(); // So that a thread dump shows no timeout.
      return true;
    });
  }

  /** Returns false on timeout. */
  boolean await(long nanos) throws InterruptedException {
    return (nanos > 0 && ForkJoinTask.inForkJoinPool())
        ? new Blocker(event, nanos).run(event)
        : event.await(nanos);
  }

  /** Waits without a timeout, possibly for another task of the same pool. */
  void await() throws InterruptedException {
    await(event);
  }

  /** Like {@link #await()}. If the pool can add no thread, {@link StandIn}s run its tasks. */
  void awaitWithStandIns() throws InterruptedException {
    StandIn.onWait();
    await(nanos -> {
      StandIn.runTasksUntil(event);
      return true;
    });
  }

  private void await(Wait ifRefused) throws InterruptedException {
    ForkJoinPool pool = ForkJoinTask.getPool();
    if (pool == null) {
      parkUntilDone();
    } else {
      awaitOnWorker(pool.getPoolSize(), ifRefused);
    }
  }

  /**
   * A pool adds a thread only if it counts no other worker as running, and it counts those that
   * wait for a lock. This worker's queued tasks could therefore starve, although the event depends
   * on them. While they remain, the worker reports itself as blocked again, up to once per worker.
   */
  private void awaitOnWorker(int reportsLeft, Wait ifRefused) throws InterruptedException {
    Wait blocked =
        nanos -> {
          if (reportsLeft > 1 && hasStrandedTasks()) {
            awaitOnWorker(reportsLeft - 1, ifRefused);
          } else {
            parkUntilDone();
          }
          return true;
        };
    var _ = new Blocker(blocked, FOREVER).run(ifRefused);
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
    var _ = event.await(FOREVER);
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

    /**
     * Waits, also if the pool refuses to replace the worker: a release must still finish.
     *
     * @param ifRefused the wait for a pool that is at its thread limit
     */
    boolean run(Wait ifRefused) throws InterruptedException {
      try {
        ForkJoinPool.managedBlock(this);
      } catch (RejectedExecutionException atLimit) {
        return ifRefused.await(nanos);
      } catch (InterruptedException interrupt) {
        if (started) {
          throw interrupt;
        }
      }
      // A pool that is stopping does not call block().
      return started ? happened : wait.await(nanos);
    }

    @Override
    public boolean block() throws InterruptedException {
      started = true;
      happened = wait.await(nanos);
      return true;
    }

    /** In a pool that is stopping, the JDK would otherwise throw {@code InterruptedException}. */
    @Override
    public boolean isReleasable() {
      return ForkJoinTask.getPool().isTerminating();
    }
  }
}
