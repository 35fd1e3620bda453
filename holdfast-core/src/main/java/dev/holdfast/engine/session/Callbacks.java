package dev.holdfast.engine.session;

import dev.holdfast.LockListener;
import dev.holdfast.spi.TimeSource;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs application code: on the callback executor, never on a store or timer thread, and never
 * under a mutex. Exceptions are logged. Thread-safe.
 *
 * <p>The application's executor is application code too, and may block in {@code execute}, so only
 * {@link CallbackExecutors#dispatch} calls it. If that executor rejects a task, or runs it inline
 * (as {@code Runnable::run} and a caller-runs policy do), the task moves to the client's own pool.
 */
public final class Callbacks {

  private static final Logger LOGGER = System.getLogger(Callbacks.class.getName());

  private final @Nullable Executor executor;
  private final CallbackExecutors ownExecutors;
  private final Interrupts interrupts;
  private final TimeSource time;
  private final List<ListenerQueue> listenerQueues = new CopyOnWriteArrayList<>();
  // Each warning is logged once, because it could apply to every task.
  private final AtomicBoolean inlineWarned = new AtomicBoolean();
  private final AtomicBoolean rejectionWarned = new AtomicBoolean();

  /**
   * Runs application code on an executor.
   *
   * @param executor the application's; null to use only the client's own threads
   * @param listeners notified of every event
   */
  public Callbacks(
      @Nullable Executor executor,
      CallbackExecutors ownExecutors,
      TimeSource time,
      List<LockListener> listeners) {
    this.executor = executor;
    this.ownExecutors = ownExecutors;
    this.interrupts = new Interrupts(ownExecutors.interrupts());
    this.time = time;
    listeners.forEach(this::add);
  }

  /** Submits to the executor directly, and uses one fallback executor for every kind of task. */
  public Callbacks(
      Executor executor, Executor fallback, TimeSource time, List<LockListener> listeners) {
    this(
        executor,
        new CallbackExecutors(fallback, fallback, fallback, fallback, Runnable::run),
        time,
        listeners);
  }

  public Interrupts interrupts() {
    return interrupts;
  }

  /** Registers a listener for all later events. */
  public void add(LockListener listener) {
    listenerQueues.add(
        new ListenerQueue(listener, this::runEvent, time, text -> LOGGER.log(Level.WARNING, text)));
  }

  /** Queues an event for every listener. Costs nothing if there is none. */
  public void notifyListeners(Consumer<LockListener> event) {
    for (ListenerQueue target : listenerQueues) {
      target.add(event);
    }
  }

  /** One future per listener; completes when it has received all events so far. */
  public List<CompletableFuture<?>> flush() {
    List<CompletableFuture<?>> flushed = new ArrayList<>();
    for (ListenerQueue target : listenerQueues) {
      CompletableFuture<Boolean> reached = new CompletableFuture<>();
      target.add(listener -> reached.complete(true));
      flushed.add(reached);
    }
    return flushed;
  }

  /** Runs a task that completes a future returned to the application. */
  public void run(Runnable task) {
    run(task, ownExecutors.results());
  }

  /** Runs a task that completes the future of a release. */
  public void runRelease(Runnable task) {
    run(task, ownExecutors.releases());
  }

  /** Waits for a release on one of the client's own threads. */
  public void runReleaseWait(Runnable wait) {
    ownExecutors.releases().execute(wait);
  }

  /** Runs a loss callback or a listener. */
  public void runEvent(Runnable task) {
    run(task, ownExecutors.events());
  }

  private void run(Runnable task, Executor target) {
    if (executor == null) {
      target.execute(task);
    } else {
      ownExecutors.dispatch().execute(() -> submit(executor, new SubmittedTask(task, target)));
    }
  }

  private void submit(Executor executor, SubmittedTask submitted) {
    try {
      executor.execute(submitted);
    } catch (RuntimeException | Error rejection) {
      // Fall back to the client's pool. A rejection must neither leave a future incomplete nor
      // abort the transition that submitted the task.
      if (rejectionWarned.compareAndSet(false, true)) {
        LOGGER.log(
            Level.WARNING,
            "The callback executor failed to take a task; the client's own pool runs it",
            rejection);
      }
      submitted.runInOwnPool();
    } finally {
      submitted.executeReturned = true;
    }
  }

  /** Runs application code on the calling thread, and logs its exception. */
  public static void runLogged(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error failure) {
      LOGGER.log(Level.ERROR, "A callback of the application failed", failure);
    }
  }

  /** A task submitted to the application's executor. Runs once, however that executor behaves. */
  private final class SubmittedTask implements Runnable {

    private final Runnable task;
    private final Executor fallbackExecutor;
    private final Thread submitter = Thread.currentThread();
    private final AtomicBoolean started = new AtomicBoolean();

    /** Whether {@code execute} has returned. Written and read by {@link #submitter} only. */
    private boolean executeReturned;

    SubmittedTask(Runnable task, Executor target) {
      this.task = task;
      this.fallbackExecutor = target;
    }

    @Override
    public void run() {
      if (Thread.currentThread() == submitter && !executeReturned) {
        if (inlineWarned.compareAndSet(false, true)) {
          LOGGER.log(
              Level.WARNING,
              "The callback executor runs tasks on the thread that hands them over, where one"
                  + " would delay all others; the client's own pool runs them");
        }
        runInOwnPool();
      } else if (started.compareAndSet(false, true)) {
        runLogged(task);
      }
    }

    void runInOwnPool() {
      if (started.compareAndSet(false, true)) {
        fallbackExecutor.execute(() -> runLogged(task));
      }
    }
  }
}
