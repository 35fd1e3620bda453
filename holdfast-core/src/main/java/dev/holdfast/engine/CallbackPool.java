package dev.holdfast.engine;

import dev.holdfast.engine.session.Callbacks;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.ClientThreads;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The client's thread pool for code that may block. Each sub-pool has its own queue and threads, so
 * tasks that block in one do not delay another.
 *
 * <p>A sub-pool runs {@link #PARALLELISM} tasks at a time. It adds a thread for each task that has
 * run for {@link #BLOCKED_THRESHOLD_NANOS}, and one more for every {@link
 * #QUEUE_WAIT_PER_THREAD_NANOS} that the oldest task has waited. The number of threads has no
 * maximum, because tasks that wait for each other could then deadlock.
 *
 * <p>Submitting only enqueues, because tasks are submitted by network threads, which must not be
 * delayed by starting a thread. A supervisor thread starts the workers, and the timer starts the
 * supervisor. Workers and the supervisor exit when idle.
 *
 * <p>Mutable fields are guarded by the mutex. No other lock is acquired while the mutex is held.
 * The pool uses the system clock, because an injected clock may not advance.
 */
final class CallbackPool {

  static final int PARALLELISM = 8;
  static final int URGENT_PARALLELISM = 128;

  private static final Logger LOGGER = System.getLogger(CallbackPool.class.getName());
  private static final long BLOCKED_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long QUEUE_WAIT_PER_THREAD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private enum SupervisorState {
    ABSENT,
    REQUESTED,
    IDLE,
    BUSY
  }

  private record Task(Runnable action, long queuedNanos) {}

  private final String clientName;
  private final ClientThreads threads;
  private final TimeSource time = new SystemTime();
  private final ReentrantLock mutex = new ReentrantLock();
  private final Condition workersNeeded = mutex.newCondition();
  private final List<SubPool> subPools = new ArrayList<>();

  private @Nullable Scheduler timer;
  private SupervisorState supervisorState = SupervisorState.ABSENT;
  private int workersStarted;
  private int subPoolIndex;
  private boolean closed;

  /**
   * Creates the pool without starting a thread.
   *
   * @param timer the client's own timer; if null, the submitting thread starts the supervisor
   */
  CallbackPool(String clientName, @Nullable Scheduler timer, ClientThreads threads) {
    this.clientName = clientName;
    this.threads = threads;
    this.timer = timer;
  }

  /** Creates a sub-pool that grows while its tasks block. */
  Executor newSubPool() {
    return add(new SubPool(PARALLELISM));
  }

  /**
   * Like {@link #newSubPool}, with more threads. Used for loss notifications, which must reach a
   * holder before another client acquires its lock.
   */
  Executor newUrgentSubPool() {
    return add(new SubPool(URGENT_PARALLELISM));
  }

  /** Creates a sub-pool that runs one task at a time, in FIFO order. */
  Executor newSerialSubPool() {
    return add(new SubPool(1));
  }

  private SubPool add(SubPool subPool) {
    mutex.lock();
    try {
      subPools.add(subPool);
      return subPool;
    } finally {
      mutex.unlock();
    }
  }

  /**
   * Makes threads exit as soon as they are idle. Tasks submitted later still run, because they may
   * have to complete a future.
   */
  void close() {
    mutex.lock();
    try {
      closed = true;
      timer = null;
      workersNeeded.signal();
      subPools.forEach(subPool -> subPool.parked.forEach(worker -> worker.taskQueued.signal()));
    } finally {
      mutex.unlock();
    }
    // The timer may have stopped before it started a requested supervisor.
    startSupervisor();
  }

  // ---- supervisor -----------------------------------------------------------------------------

  private void requestSupervisor(@Nullable Scheduler scheduler) {
    if (scheduler == null) {
      startSupervisor();
    } else {
      var _ = scheduler.schedule(this::startSupervisor, 0);
    }
  }

  private void startSupervisor() {
    mutex.lock();
    try {
      if (supervisorState != SupervisorState.REQUESTED) {
        return;
      }
      supervisorState = SupervisorState.BUSY;
    } finally {
      mutex.unlock();
    }
    if (!start(this::supervise, "holdfast-pool-" + clientName)) {
      retrySupervisor();
    }
  }

  /**
   * Schedules another attempt to start the supervisor. Without a timer, the next submitted task
   * triggers the attempt.
   */
  private void retrySupervisor() {
    Scheduler scheduler;
    mutex.lock();
    try {
      scheduler = timer;
      supervisorState = scheduler == null ? SupervisorState.ABSENT : SupervisorState.REQUESTED;
    } finally {
      mutex.unlock();
    }
    if (scheduler != null) {
      var _ = scheduler.schedule(this::startSupervisor, RETRY_NANOS);
    }
  }

  private void supervise() {
    for (Worker worker = nextWorker(); worker != null; worker = nextWorker()) {
      if (!start(worker, "holdfast-callback-" + clientName + "-" + worker.number)) {
        mutex.lock();
        try {
          worker.subPool.startingCount--;
          await(workersNeeded, RETRY_NANOS);
        } finally {
          mutex.unlock();
        }
      }
    }
  }

  /**
   * Waits until a sub-pool may start another worker; returns null if the supervisor should exit.
   */
  private @Nullable Worker nextWorker() {
    mutex.lock();
    try {
      long idleNanos = IDLE_NANOS;
      while (true) {
        boolean tasksWaiting = false;
        for (int i = 0; i < subPools.size(); i++) {
          // Round robin over the sub-pools.
          subPoolIndex = (subPoolIndex + 1) % subPools.size();
          SubPool subPool = subPools.get(subPoolIndex);
          if (subPool.needsWorker() && subPool.mayGrow()) {
            supervisorState = SupervisorState.BUSY;
            subPool.startingCount++;
            return new Worker(subPool, ++workersStarted);
          }
          tasksWaiting |= subPool.needsWorker();
        }
        if (tasksWaiting) {
          supervisorState = SupervisorState.BUSY;
          idleNanos = IDLE_NANOS;
          await(workersNeeded, CHECK_NANOS);
        } else if (closed || idleNanos <= 0) {
          supervisorState = SupervisorState.ABSENT;
          return null;
        } else {
          supervisorState = SupervisorState.IDLE;
          idleNanos = await(workersNeeded, idleNanos);
        }
      }
    } finally {
      mutex.unlock();
    }
  }

  private boolean start(Runnable body, String name) {
    try {
      Thread thread = new Thread(null, body, name, 0, /* inheritThreadLocals= */ false);
      thread.setDaemon(true);
      threads.add(thread).start();
      return true;
    } catch (RuntimeException | OutOfMemoryError startFailure) {
      LOGGER.log(Level.ERROR, "Cannot start " + name + "; callbacks are delayed", startFailure);
      return false;
    }
  }

  /**
   * Waits on the condition and returns the remaining time. An interrupt only ends the wait early,
   * because it was meant for a task and not for the pool.
   */
  @SuppressWarnings("WaitNotInLoop") // The callers loop.
  private static long await(Condition condition, long nanos) {
    try {
      return condition.awaitNanos(nanos);
    } catch (InterruptedException interrupt) {
      return nanos;
    }
  }

  // ---- sub-pools and workers ------------------------------------------------------------------

  private final class SubPool implements Executor {

    private final int parallelism;
    private final ArrayDeque<Task> tasks = new ArrayDeque<>();

    // The idle workers that were not woken yet. A stack, so that surplus workers time out.
    private final ArrayDeque<Worker> parked = new ArrayDeque<>();

    // The workers that are running a task, longest running first. Workers that count as blocked are
    // removed.
    private final Set<Worker> running = new LinkedHashSet<>();
    private int startingCount;
    private int idleCount;

    SubPool(int parallelism) {
      this.parallelism = parallelism;
    }

    @Override
    public void execute(Runnable action) {
      Scheduler scheduler;
      mutex.lock();
      try {
        tasks.addLast(new Task(action, time.nanos()));
        if (!parked.isEmpty()) {
          parked.removeLast().wake();
        }
        if (!needsWorker()) {
          return;
        }
        if (supervisorState != SupervisorState.ABSENT) {
          if (supervisorState == SupervisorState.IDLE || mayGrow()) {
            workersNeeded.signal();
          }
          return;
        }
        supervisorState = SupervisorState.REQUESTED;
        scheduler = timer;
      } finally {
        mutex.unlock();
      }
      requestSupervisor(scheduler);
    }

    /** Whether some queued task has no idle or starting worker to run it. */
    boolean needsWorker() {
      return parallelism == 1
          ? !tasks.isEmpty() && startingCount + idleCount + running.size() == 0
          : tasks.size() > startingCount + idleCount;
    }

    /** Whether the thread limit allows another worker. Requires {@link #needsWorker}. */
    boolean mayGrow() {
      long nowNanos = time.nanos();
      Iterator<Worker> workers = running.iterator();
      while (workers.hasNext()
          && nowNanos - workers.next().taskStartNanos >= BLOCKED_THRESHOLD_NANOS) {
        workers.remove();
      }
      long extraThreads = (nowNanos - tasks.getFirst().queuedNanos()) / QUEUE_WAIT_PER_THREAD_NANOS;
      return startingCount + idleCount + running.size() < parallelism + extraThreads;
    }
  }

  private final class Worker implements Runnable {

    private final SubPool subPool;
    private final int number;
    private final Condition taskQueued = mutex.newCondition();
    private boolean woken;
    private long taskStartNanos;

    Worker(SubPool subPool, int number) {
      this.subPool = subPool;
      this.number = number;
    }

    @Override
    public void run() {
      for (boolean firstTask = true; runNext(firstTask); firstTask = false) {
        // Clear the interrupt status, so that it does not leak into the next task.
        boolean _ = Thread.interrupted();
      }
    }

    void wake() {
      woken = true;
      taskQueued.signal();
    }

    /** A separate method, so that an idle worker keeps no reference to its last task. */
    private boolean runNext(boolean firstTask) {
      Task task = takeTask(firstTask);
      if (task != null) {
        Callbacks.runLogged(task.action());
      }
      return task != null;
    }

    private @Nullable Task takeTask(boolean firstTask) {
      mutex.lock();
      try {
        subPool.startingCount -= firstTask ? 1 : 0;
        subPool.running.remove(this);
        subPool.idleCount++;
        long idleNanos = IDLE_NANOS;
        while (subPool.tasks.isEmpty() && !closed && idleNanos > 0) {
          woken = false;
          subPool.parked.addLast(this);
          idleNanos = await(taskQueued, idleNanos);
          if (!woken) {
            subPool.parked.remove(this);
          }
        }
        subPool.idleCount--;
        Task task = subPool.tasks.pollFirst();
        if (task != null) {
          taskStartNanos = time.nanos();
          subPool.running.add(this);
        }
        return task;
      } finally {
        mutex.unlock();
      }
    }
  }
}
