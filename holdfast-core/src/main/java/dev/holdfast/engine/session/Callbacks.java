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
 * <p>The application's executor is application code too, and may block in {@code execute}, so the
 * dispatch lane calls it. A task that it rejects, or runs inline as {@code Runnable::run} and a
 * caller-runs policy do, moves to the client's own pool.
 */
public final class Callbacks {

  private static final Logger LOGGER = System.getLogger(Callbacks.class.getName());

  private final @Nullable Executor executor;
  private final CallbackLanes own;
  private final Interrupts interrupts;
  private final TimeSource time;
  private final List<ListenerLane> lanes = new CopyOnWriteArrayList<>();
  // Each is told once, because it may be so for every task.
  private final AtomicBoolean inlineTold = new AtomicBoolean();
  private final AtomicBoolean refusalTold = new AtomicBoolean();

  /**
   * Runs application code on an executor.
   *
   * @param executor the application's; null to use only the client's own threads
   * @param listeners notified of every event
   */
  public Callbacks(
      @Nullable Executor executor,
      CallbackLanes own,
      TimeSource time,
      List<LockListener> listeners) {
    this.executor = executor;
    this.own = own;
    this.interrupts = new Interrupts(own.interrupts());
    this.time = time;
    listeners.forEach(this::add);
  }

  /** Submits to the executor directly, and uses {@code own} for every other lane. */
  public Callbacks(Executor executor, Executor own, TimeSource time, List<LockListener> listeners) {
    this(executor, new CallbackLanes(own, own, own, own, Runnable::run), time, listeners);
  }

  public Interrupts interrupts() {
    return interrupts;
  }

  /** Tells one more listener of every event from now on. */
  public void add(LockListener listener) {
    lanes.add(
        new ListenerLane(listener, this::runEvent, time, text -> LOGGER.log(Level.WARNING, text)));
  }

  /** Tells every listener. Costs nothing when there is none. */
  public void tell(Consumer<LockListener> event) {
    for (ListenerLane lane : lanes) {
      lane.add(event);
    }
  }

  /** One future per listener; completes when it has received all events so far. */
  public List<CompletableFuture<?>> flush() {
    List<CompletableFuture<?>> flushed = new ArrayList<>();
    for (ListenerLane lane : lanes) {
      CompletableFuture<Boolean> reached = new CompletableFuture<>();
      lane.add(listener -> reached.complete(true));
      flushed.add(reached);
    }
    return flushed;
  }

  /** Completes a future of the application. */
  public void run(Runnable task) {
    run(task, own.results());
  }

  /** Completes the future of a release. */
  public void runRelease(Runnable task) {
    run(task, own.releases());
  }

  /** Waits for a release on one of the client's own threads. */
  public void awaitRelease(Runnable wait) {
    own.releases().execute(wait);
  }

  /** Runs a loss callback or a listener. */
  public void runEvent(Runnable task) {
    run(task, own.events());
  }

  private void run(Runnable task, Executor lane) {
    if (executor == null) {
      lane.execute(task);
    } else {
      own.dispatch().execute(() -> submit(executor, new Handover(task, lane)));
    }
  }

  private void submit(Executor executor, Handover handover) {
    try {
      executor.execute(handover);
    } catch (RuntimeException | Error refused) {
      // An executor that was shut down, or finds no thread, must not swallow the completion of a
      // future, nor stop the transition that wanted it.
      if (refusalTold.compareAndSet(false, true)) {
        LOGGER.log(
            Level.WARNING,
            "The callback executor failed to take a task; the client's own pool runs it",
            refused);
      }
      handover.elsewhere();
    } finally {
      handover.returned = true;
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

  /** A task on its way to a thread that may run it. Runs once, whatever an executor does. */
  private final class Handover implements Runnable {

    private final Runnable task;
    private final Executor lane;
    private final Thread from = Thread.currentThread();
    private final AtomicBoolean taken = new AtomicBoolean();

    /** Whether the executor's method has returned. Written and read by {@link #from} only. */
    private boolean returned;

    Handover(Runnable task, Executor lane) {
      this.task = task;
      this.lane = lane;
    }

    @Override
    public void run() {
      if (Thread.currentThread() == from && !returned) {
        if (inlineTold.compareAndSet(false, true)) {
          LOGGER.log(
              Level.WARNING,
              "The callback executor runs tasks on the thread that hands them over, where one"
                  + " would delay all others; the client's own pool runs them");
        }
        elsewhere();
      } else if (taken.compareAndSet(false, true)) {
        runLogged(task);
      }
    }

    void elsewhere() {
      if (taken.compareAndSet(false, true)) {
        lane.execute(() -> runLogged(task));
      }
    }
  }
}
