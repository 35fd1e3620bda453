package dev.holdfast.verification.threads;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;

/** A kind of thread from which an application calls Holdfast. */
enum Caller {
  /** A worker of the common pool, whose parallelism must be above 1. */
  POOL_WORKER,
  VIRTUAL_THREAD;

  private static final int QUEUED_TASKS = 64;

  interface Work {
    void run() throws Exception;
  }

  private Executor executor() {
    return this == POOL_WORKER
        ? ForkJoinPool.commonPool()
        : Executors.newVirtualThreadPerTaskExecutor();
  }

  private void run(Work work) throws Exception {
    var task =
        new FutureTask<>(() -> {
          work.run();
          return true;
        });
    executor().execute(task);
    task.get(1, MINUTES);
  }

  /**
   * Runs work on a thread that has just queued tasks, none of which may run in the middle of it.
   */
  void runWithQueuedTasks(Work work) throws Exception {
    var workEnded = new CountDownLatch(1);
    var intruders = new AtomicInteger();
    run(() -> {
      Thread caller = Thread.currentThread();
      Work queued =
          () -> {
            if (Thread.currentThread() != caller) {
              // Keeps this worker from stealing the remaining tasks.
              workEnded.await();
            } else if (workEnded.getCount() > 0) {
              intruders.incrementAndGet();
            }
          };
      for (int i = 0; i < QUEUED_TASKS; i++) {
        var _ = start(queued);
      }
      try {
        work.run();
      } finally {
        workEnded.countDown();
      }
    });
    assertThat(intruders).as("tasks that ran on the waiting thread").hasValue(0);
  }

  /** Starts tasks from a thread of this kind, and returns how many of them have failed. */
  int countFailures(int count, IntFunction<Work> tasks) throws Exception {
    var ended = new CountDownLatch(count);
    var failures = new AtomicInteger();
    run(() -> {
      for (int i = 0; i < count; i++) {
        var _ =
            start(tasks.apply(i))
                .whenComplete((result, failure) -> {
                  failures.addAndGet(failure == null ? 0 : 1);
                  ended.countDown();
                });
      }
    });
    assertThat(ended.await(1, MINUTES)).as("all tasks have ended").isTrue();
    return failures.get();
  }

  /** On a worker, this adds the task to that worker's own queue. */
  CompletableFuture<Void> start(Work work) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            work.run();
          } catch (Exception failure) {
            throw new IllegalStateException(failure);
          }
        },
        executor());
  }
}
