package dev.holdfast.store.support;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.engine.time.SystemTime;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A wait runs no other task on its thread, and leaves the thread's pool able to run them. */
class BlockingTest {

  private static final SystemTime TIME = new SystemTime();
  private static final long LONG_NANOS = MINUTES.toNanos(5);

  enum Wait {
    GET,
    LATCH,
    TIMED_GET,
    JOIN,
    AWAIT,
    POLL;

    void on(CompletableFuture<String> future) throws Exception {
      switch (this) {
        case GET -> Blocking.get(future);
        case LATCH -> Blocking.getLatchResult(future);
        case TIMED_GET -> Blocking.get(future, 5, MINUTES);
        case JOIN -> Blocking.join(future);
        case AWAIT -> Blocking.await(future, LONG_NANOS, TIME);
        case POLL -> Blocking.poll(() -> false, future, TIME.nanos() + LONG_NANOS, TIME);
      }
      assertThat(future).isDone();
    }
  }

  private ForkJoinPool pool = new ForkJoinPool(1);

  /** JDK 17 runs queued tasks only on a worker of the future's default executor. */
  private final CompletableFuture<String> future =
      new CompletableFuture<>() {
        @Override
        public Executor defaultExecutor() {
          return pool;
        }
      };

  @AfterEach
  void stopPool() {
    pool.shutdownNow();
  }

  /** Unlike the pool's own future, the result's {@code get} never runs the work. */
  private <T> Future<T> onWorker(Callable<T> work) {
    var task = new FutureTask<>(work);
    pool.execute(task);
    return task;
  }

  /** Waits for a future that a task in the worker's own queue completes. */
  private boolean runsTheQueuedTaskItself(Callable<?> wait) throws Exception {
    var runner = new AtomicReference<Thread>();
    Runnable complete =
        () -> {
          runner.set(Thread.currentThread());
          future.complete("done");
        };
    return onWorker(
            () -> {
              var _ = CompletableFuture.runAsync(complete, pool);
              wait.call();
              return runner.get() == Thread.currentThread();
            })
        .get(30, SECONDS);
  }

  private Callable<?> waiting(Wait wait) {
    return () -> {
      wait.on(future);
      return true;
    };
  }

  @ParameterizedTest
  @EnumSource
  void onlyWorker_leavesItsQueuedTaskToAnotherThread(Wait wait) throws Exception {
    assertThat(runsTheQueuedTaskItself(waiting(wait))).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"GET", "LATCH", "JOIN"})
  void queuedTask_runs_althoughTheOtherWorkersAreParked(Wait wait) throws Exception {
    pool.shutdown();
    pool = new ForkJoinPool(4);
    var parked = new CountDownLatch(3);
    var end = new CountDownLatch(1);
    for (int i = 0; i < 3; i++) {
      var _ =
          onWorker(() -> {
            parked.countDown();
            return end.await(5, MINUTES);
          });
    }
    assertThat(parked.await(30, SECONDS)).isTrue();

    assertThat(runsTheQueuedTaskItself(waiting(wait))).isFalse();
  }

  @Test
  void forkedTask_runsOnAnotherThread() throws Exception {
    Callable<List<Thread>> threads =
        () -> {
          Callable<Thread> task = Thread::currentThread;
          return List.of(Thread.currentThread(), Blocking.get(ForkJoinTask.adapt(task).fork()));
        };

    assertThat(onWorker(threads).get(30, SECONDS)).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @EnumSource
  void poolAtItsThreadLimit_doesNotFailTheWait(Wait wait) throws Exception {
    limitPoolTo(1);
    var worker = new AtomicReference<Thread>();
    Future<?> waited =
        onWorker(() -> {
          worker.set(Thread.currentThread());
          return waiting(wait).call();
        });
    await().until(() -> worker.get() != null && worker.get().getState() != Thread.State.RUNNABLE);

    future.complete("done");

    waited.get(30, SECONDS);
  }

  private void limitPoolTo(int threads) {
    pool.shutdown();
    var factory = ForkJoinPool.defaultForkJoinWorkerThreadFactory;
    pool = new ForkJoinPool(1, factory, null, false, 1, threads, 1, null, 1, MINUTES);
  }

  @Test
  void barrierOfMoreTasksThanThePoolHasThreads_opens_withOneTaskOnEachThread() throws Exception {
    limitPoolTo(4);
    int parties = 50;
    Set<Thread> threads = ConcurrentHashMap.newKeySet();
    var passed = new CountDownLatch(parties);
    Runnable party =
        () -> {
          threads.add(Thread.currentThread());
          if (threads.size() == parties) {
            future.complete("done");
          }
          assertThatCode(() -> Blocking.getLatchResult(future)).doesNotThrowAnyException();
          passed.countDown();
        };

    pool.execute(() -> {
      for (int i = 0; i < parties; i++) {
        var _ = CompletableFuture.runAsync(party, pool);
      }
    });

    assertThat(passed.await(30, SECONDS)).isTrue();
  }

  @Test
  void poolThatIsStopping_doesNotKeepAWaitFromEnding() throws Exception {
    Callable<Boolean> waits =
        () -> {
          pool.shutdownNow();
          assertThat(Blocking.await(future, MILLISECONDS.toNanos(1), TIME)).isFalse();
          new Thread(() -> future.complete("done")).start();
          return Blocking.join(future).equals("done");
        };

    assertThat(onWorker(waits).get(30, SECONDS)).isTrue();
  }

  @Test
  void interrupt_endsOnlyTheInterruptibleWaits() throws Exception {
    Callable<Boolean> waits =
        () -> {
          Thread.currentThread().interrupt();
          assertThatThrownBy(() -> Blocking.get(future)).isInstanceOf(InterruptedException.class);
          Thread.currentThread().interrupt();
          assertThatThrownBy(() -> Blocking.get(future, 5, MINUTES))
              .isInstanceOf(InterruptedException.class);
          Thread.currentThread().interrupt();
          assertThat(Blocking.await(future, MILLISECONDS.toNanos(1), TIME)).isFalse();
          var _ = CompletableFuture.runAsync(() -> future.complete("done"), pool);
          assertThat(Blocking.join(future)).isEqualTo("done");
          return Thread.interrupted();
        };

    assertThat(onWorker(waits).get(30, SECONDS)).isTrue();
  }

  @Test
  void timeoutAndFailure_areReportedAsByTheFuture() {
    assertThatThrownBy(() -> Blocking.get(future, 1, MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    assertThatThrownBy(() -> Futures.resultOf(future)).isInstanceOf(IllegalStateException.class);

    var failure = new IOException();
    future.completeExceptionally(failure);

    assertThatThrownBy(() -> Blocking.get(future))
        .isInstanceOf(ExecutionException.class)
        .hasCause(failure);
    assertThatThrownBy(() -> Futures.resultOf(future))
        .isInstanceOf(CompletionException.class)
        .hasCause(failure);
  }

  @Test
  void poll_addsOneCallback_howeverLongItTakes() {
    int[] polls = {0};

    assertThat(Blocking.poll(() -> ++polls[0] == 4, future, TIME.nanos() + LONG_NANOS, TIME))
        .isTrue();

    assertThat(future.getNumberOfDependents()).isOne();
  }
}
