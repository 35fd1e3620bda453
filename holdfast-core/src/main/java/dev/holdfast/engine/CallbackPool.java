package dev.holdfast.engine;

import dev.holdfast.engine.session.Callbacks;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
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
 * The client's threads for code that may block. Each lane has its own queue and threads, so tasks
 * that block in one lane do not delay another.
 *
 * <p>A lane runs {@link #PARALLELISM} tasks at a time. It adds a thread for each task that has run
 * for {@link #BLOCKED_NANOS}, and one per {@link #BACKLOG_NANOS} that the oldest task has waited.
 * There is no maximum, because tasks that wait for each other would deadlock at it.
 *
 * <p>Submitting only enqueues, because network threads submit. A supervisor thread starts the
 * workers, and the timer starts the supervisor. Both kinds exit when idle.
 *
 * <p>Mutable fields are guarded by the mutex, which is a leaf. The pool uses the system clock: an
 * injected one may stand still.
 */
final class CallbackPool {

  static final int PARALLELISM = 8;
  static final int URGENT_PARALLELISM = 128;

  private static final Logger LOGGER = System.getLogger(CallbackPool.class.getName());
  private static final long BLOCKED_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long BACKLOG_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private enum Supervisor {
    ABSENT,
    REQUESTED,
    IDLE,
    BUSY
  }

  private record Task(Runnable action, long queuedNanos) {}

  private final String clientName;
  private final TimeSource time = new SystemTime();
  private final ReentrantLock mutex = new ReentrantLock();
  private final Condition workersNeeded = mutex.newCondition();
  private final List<Lane> lanes = new ArrayList<>();

  private @Nullable Scheduler timer;
  private Supervisor supervisor = Supervisor.ABSENT;
  private int workersStarted;
  private int turn;
  private boolean closed;

  /**
   * Starts no thread yet.
   *
   * @param timer the client's own timer; null makes the submitting thread start the supervisor
   */
  CallbackPool(String clientName, @Nullable Scheduler timer) {
    this.clientName = clientName;
    this.timer = timer;
  }

  /** A new lane that grows while its tasks block. */
  Executor lane() {
    return add(new Lane(PARALLELISM));
  }

  /** Like {@link #lane}, but wider: a holder must learn of a loss before others use its lock. */
  Executor urgentLane() {
    return add(new Lane(URGENT_PARALLELISM));
  }

  /** A new lane that runs one task at a time, in order. */
  Executor serialLane() {
    return add(new Lane(1));
  }

  private Lane add(Lane lane) {
    mutex.lock();
    try {
      lanes.add(lane);
      return lane;
    } finally {
      mutex.unlock();
    }
  }

  /** Makes threads exit as soon as they are idle. Later tasks still run: a future may need them. */
  void close() {
    mutex.lock();
    try {
      closed = true;
      timer = null;
      workersNeeded.signal();
      lanes.forEach(lane -> lane.parked.forEach(worker -> worker.taskQueued.signal()));
    } finally {
      mutex.unlock();
    }
    // The timer may have stopped before it got to this.
    startSupervisor();
  }

  // ---- the supervisor ----------------------------------------------------------------------

  private void requestSupervisor(@Nullable Scheduler starter) {
    if (starter == null) {
      startSupervisor();
    } else {
      var unused = starter.schedule(this::startSupervisor, 0);
    }
  }

  private void startSupervisor() {
    mutex.lock();
    try {
      if (supervisor != Supervisor.REQUESTED) {
        return;
      }
      supervisor = Supervisor.BUSY;
    } finally {
      mutex.unlock();
    }
    if (!start(this::supervise, "holdfast-pool-" + clientName)) {
      retrySupervisor();
    }
  }

  /** Without a timer, the next task retries. */
  private void retrySupervisor() {
    Scheduler starter;
    mutex.lock();
    try {
      starter = timer;
      supervisor = starter == null ? Supervisor.ABSENT : Supervisor.REQUESTED;
    } finally {
      mutex.unlock();
    }
    if (starter != null) {
      var unused = starter.schedule(this::startSupervisor, RETRY_NANOS);
    }
  }

  private void supervise() {
    for (Worker worker = nextWorker(); worker != null; worker = nextWorker()) {
      if (!start(worker, "holdfast-callback-" + clientName + "-" + worker.number)) {
        mutex.lock();
        try {
          worker.lane.starting--;
          await(workersNeeded, RETRY_NANOS);
        } finally {
          mutex.unlock();
        }
      }
    }
  }

  /** Waits until a lane may have another worker; null if the supervisor should exit. */
  private @Nullable Worker nextWorker() {
    mutex.lock();
    try {
      long idleNanos = IDLE_NANOS;
      while (true) {
        boolean backlog = false;
        for (int i = 0; i < lanes.size(); i++) {
          // The lanes take turns.
          turn = (turn + 1) % lanes.size();
          Lane lane = lanes.get(turn);
          if (lane.understaffed() && lane.mayGrow()) {
            supervisor = Supervisor.BUSY;
            lane.starting++;
            return new Worker(lane, ++workersStarted);
          }
          backlog |= lane.understaffed();
        }
        if (backlog) {
          supervisor = Supervisor.BUSY;
          idleNanos = IDLE_NANOS;
          await(workersNeeded, CHECK_NANOS);
        } else if (closed || idleNanos <= 0) {
          supervisor = Supervisor.ABSENT;
          return null;
        } else {
          supervisor = Supervisor.IDLE;
          idleNanos = await(workersNeeded, idleNanos);
        }
      }
    } finally {
      mutex.unlock();
    }
  }

  private static boolean start(Runnable body, String name) {
    try {
      Thread thread = new Thread(null, body, name, 0, /* inheritThreadLocals= */ false);
      thread.setDaemon(true);
      thread.start();
      return true;
    } catch (RuntimeException | OutOfMemoryError noThread) {
      LOGGER.log(Level.ERROR, "Cannot start " + name + "; callbacks are delayed", noThread);
      return false;
    }
  }

  /** Returns the time left. Interrupts are meant for tasks, so they only end the wait early. */
  @SuppressWarnings("WaitNotInLoop") // The callers loop.
  private static long await(Condition condition, long nanos) {
    try {
      return condition.awaitNanos(nanos);
    } catch (InterruptedException stray) {
      return nanos;
    }
  }

  // ---- lanes and workers -------------------------------------------------------------------

  private final class Lane implements Executor {

    private final int parallelism;
    private final ArrayDeque<Task> tasks = new ArrayDeque<>();

    // The idle workers that were not woken yet. A stack, so that surplus workers time out.
    private final ArrayDeque<Worker> parked = new ArrayDeque<>();

    // The workers that have a task and do not count as blocked, the longest running first.
    private final Set<Worker> running = new LinkedHashSet<>();
    private int starting;
    private int idle;

    Lane(int parallelism) {
      this.parallelism = parallelism;
    }

    @Override
    public void execute(Runnable action) {
      Scheduler starter;
      mutex.lock();
      try {
        tasks.addLast(new Task(action, time.nanos()));
        if (!parked.isEmpty()) {
          parked.removeLast().wake();
        }
        if (!understaffed()) {
          return;
        }
        if (supervisor != Supervisor.ABSENT) {
          if (supervisor == Supervisor.IDLE || mayGrow()) {
            workersNeeded.signal();
          }
          return;
        }
        supervisor = Supervisor.REQUESTED;
        starter = timer;
      } finally {
        mutex.unlock();
      }
      requestSupervisor(starter);
    }

    /** Whether a queued task has no worker in prospect. */
    boolean understaffed() {
      return parallelism == 1
          ? !tasks.isEmpty() && starting + idle + running.size() == 0
          : tasks.size() > starting + idle;
    }

    /** Only for a lane that is understaffed. */
    boolean mayGrow() {
      long nowNanos = time.nanos();
      Iterator<Worker> workers = running.iterator();
      while (workers.hasNext() && nowNanos - workers.next().sinceNanos >= BLOCKED_NANOS) {
        workers.remove();
      }
      long extra = (nowNanos - tasks.getFirst().queuedNanos()) / BACKLOG_NANOS;
      return starting + idle + running.size() < parallelism + extra;
    }
  }

  private final class Worker implements Runnable {

    private final Lane lane;
    private final int number;
    private final Condition taskQueued = mutex.newCondition();
    private boolean woken;
    private long sinceNanos;

    Worker(Lane lane, int number) {
      this.lane = lane;
      this.number = number;
    }

    @Override
    public void run() {
      for (boolean first = true; runNext(first); first = false) {
        // One task's interrupt must not reach the next.
        boolean unused = Thread.interrupted();
      }
    }

    void wake() {
      woken = true;
      taskQueued.signal();
    }

    /** A method of its own, so that an idle worker keeps no reference to its last task. */
    private boolean runNext(boolean first) {
      Task task = take(first);
      if (task != null) {
        Callbacks.runLogged(task.action());
      }
      return task != null;
    }

    private @Nullable Task take(boolean first) {
      mutex.lock();
      try {
        lane.starting -= first ? 1 : 0;
        lane.running.remove(this);
        lane.idle++;
        long idleNanos = IDLE_NANOS;
        while (lane.tasks.isEmpty() && !closed && idleNanos > 0) {
          woken = false;
          lane.parked.addLast(this);
          idleNanos = await(taskQueued, idleNanos);
          if (!woken) {
            lane.parked.remove(this);
          }
        }
        lane.idle--;
        Task task = lane.tasks.pollFirst();
        if (task != null) {
          sinceNanos = time.nanos();
          lane.running.add(this);
        }
        return task;
      } finally {
        mutex.unlock();
      }
    }
  }
}
