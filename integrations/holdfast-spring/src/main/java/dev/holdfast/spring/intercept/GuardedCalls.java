package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.spi.DurationText;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/**
 * Tracks the {@code @Locked} calls in flight, and waits for them before Spring closes connections.
 * New calls are still accepted: they may come from work that Spring waits for only later, such as
 * an executor's last tasks or a destroy method. {@link ClientShutdown} ends that.
 */
public final class GuardedCalls implements SmartLifecycle {

  /**
   * Makes Spring stop this bean after schedulers and executors (phase {@code Integer.MAX_VALUE /
   * 2}) and before connections (phase 0). Higher phases stop first.
   */
  static final int PHASE = Integer.MAX_VALUE / 2 - 4096;

  private static final Logger LOGGER = System.getLogger(GuardedCalls.class.getName());

  /**
   * A call in progress.
   *
   * @param thread the thread that runs the whole call; null if the work continues on other threads
   */
  private record RunningCall(long startNanos, @Nullable Thread thread) {

    /**
     * False if this call's thread is itself stopping the application: waiting for the call would
     * then deadlock.
     */
    boolean canFinish() {
      return thread == null
          || (thread != Thread.currentThread()
              && Arrays.stream(thread.getStackTrace())
                  .noneMatch(frame -> frame.getClassName().equals("java.lang.Shutdown")));
    }
  }

  private final Supplier<Duration> shutdownTimeout;
  private final ReentrantLock mutex = new ReentrantLock();
  private final Condition changed = mutex.newCondition();
  // Guarded by mutex.
  private final IdentityHashMap<Lease, RunningCall> inFlight = new IdentityHashMap<>();
  // Guarded by mutex.
  private boolean started;
  // Written by stop(), and read when the beans are destroyed. Stays zero after a failed startup,
  // because Spring does not call stop() then.
  private volatile Duration timeoutLeft = Duration.ZERO;

  /**
   * Accepts calls immediately, without waiting for {@link #start}.
   *
   * @param shutdownTimeout how long {@link #stop} waits for calls in flight
   */
  public GuardedCalls(Supplier<Duration> shutdownTimeout) {
    this.shutdownTimeout = shutdownTimeout;
  }

  /**
   * Registers a method that starts running under a lease.
   *
   * @param synchronous whether its work ends when the method returns
   */
  void begin(Lease lease, boolean synchronous) {
    mutex.lock();
    try {
      Thread thread = synchronous ? Thread.currentThread() : null;
      inFlight.put(lease, new RunningCall(System.nanoTime(), thread));
    } finally {
      mutex.unlock();
    }
  }

  /** How long a method has been running under a lease; empty if it never started. */
  Optional<Duration> heldFor(Lease lease) {
    mutex.lock();
    try {
      return Optional.ofNullable(inFlight.get(lease))
          .map(call -> Duration.ofNanos(System.nanoTime() - call.startNanos()));
    } finally {
      mutex.unlock();
    }
  }

  /** Unregisters a call after its lease is released. Does nothing if the method never started. */
  void end(Lease lease) {
    mutex.lock();
    try {
      inFlight.remove(lease);
      changed.signalAll();
    } finally {
      mutex.unlock();
    }
  }

  @Override
  public void start() {
    setRunning(true);
  }

  private void setRunning(boolean running) {
    mutex.lock();
    try {
      started = running;
    } finally {
      mutex.unlock();
    }
  }

  @Override
  public void stop() {
    setRunning(false);
    mutex.lock();
    try {
      long nanos = shutdownTimeout.get().toNanos();
      // Do not wait for later calls, since a steady stream of them would use up the timeout.
      var awaited = new IdentityHashMap<>(inFlight);
      while (nanos > 0 && awaited.values().stream().anyMatch(RunningCall::canFinish)) {
        nanos = changed.awaitNanos(nanos);
        awaited.keySet().removeIf(lease -> !inFlight.containsKey(lease));
      }
      timeoutLeft = Duration.ofNanos(Math.max(0, nanos));
      if (nanos <= 0 && !inFlight.isEmpty()) {
        LOGGER.log(
            Level.WARNING,
            "The application is shutting down with @Locked calls still running ({0})"
                + " after {1}; their locks are left to expire unless they finish before the"
                + " client shuts down",
            inFlight.size(),
            DurationText.of(shutdownTimeout.get()));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      mutex.unlock();
    }
  }

  /** The part of the shutdown timeout that {@link #stop} has not used. */
  Duration timeoutLeft() {
    return timeoutLeft;
  }

  @Override
  public boolean isRunning() {
    mutex.lock();
    try {
      return started;
    } finally {
      mutex.unlock();
    }
  }

  @Override
  public int getPhase() {
    return PHASE;
  }
}
