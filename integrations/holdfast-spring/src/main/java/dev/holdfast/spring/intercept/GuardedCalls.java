package dev.holdfast.spring.intercept;

import dev.holdfast.ClientClosedException;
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
 * Knows the guarded calls that are under way, and lets them end when the application stops: after
 * the web server, schedulers and executors, which bring calls, and before connections are closed.
 * Those that only wait for a lock are not waited for.
 */
public final class GuardedCalls implements SmartLifecycle {

  /** Schedulers and executors stop at the half of all phases, connections at 0. */
  static final int PHASE = Integer.MAX_VALUE / 2 - 4096;

  private static final Logger LOGGER = System.getLogger(GuardedCalls.class.getName());

  /**
   * A call in progress.
   *
   * @param thread runs the whole call; null if the work continues on other threads
   */
  private record Running(long sinceNanos, @Nullable Thread thread) {

    /** False if it is itself stopping the application, and so cannot end first. */
    boolean canEnd() {
      return thread == null
          || (thread != Thread.currentThread()
              && Arrays.stream(thread.getStackTrace())
                  .noneMatch(frame -> frame.getClassName().equals("java.lang.Shutdown")));
    }
  }

  private final Supplier<Duration> shutdownTimeout;
  private final ReentrantLock guard = new ReentrantLock();
  private final Condition changed = guard.newCondition();
  // Guarded by guard.
  private final IdentityHashMap<Lease, Running> underWay = new IdentityHashMap<>();
  // Guarded by guard.
  private boolean started;
  // Guarded by guard.
  private boolean stopping;
  // Written by stop(), which Spring skips after a failed start; read when beans are destroyed.
  private volatile Duration timeoutLeft = Duration.ZERO;

  /**
   * Lets calls in at once.
   *
   * @param shutdownTimeout how long the end waits for them
   */
  public GuardedCalls(Supplier<Duration> shutdownTimeout) {
    this.shutdownTimeout = shutdownTimeout;
  }

  /**
   * Lets no other call in when the application stops.
   *
   * @throws ClientClosedException if it does
   */
  void refuseAtTheEnd(String lockName, String store) {
    guard.lock();
    try {
      if (stopping) {
        throw new ClientClosedException(
            "Cannot acquire lock '" + lockName + "': the application is shutting down",
            lockName,
            store,
            null);
      }
    } finally {
      guard.unlock();
    }
  }

  /**
   * A method begins to run under a lease.
   *
   * @param nested whether it is called by another one, which must be able to end
   * @param synchronous whether its work ends when the method returns
   * @throws ClientClosedException if the application stops and it is not nested
   */
  void begin(Lease lease, String store, boolean nested, boolean synchronous) {
    guard.lock();
    try {
      if (!nested) {
        refuseAtTheEnd(lease.name(), store);
      }
      Thread thread = synchronous ? Thread.currentThread() : null;
      underWay.put(lease, new Running(System.nanoTime(), thread));
    } finally {
      guard.unlock();
    }
  }

  /** How long a method has been running under a lease; empty if it never began. */
  Optional<Duration> heldFor(Lease lease) {
    guard.lock();
    try {
      return Optional.ofNullable(underWay.get(lease))
          .map(call -> Duration.ofNanos(System.nanoTime() - call.sinceNanos()));
    } finally {
      guard.unlock();
    }
  }

  /** It has ended, and the lease is released; nothing happens if it never began. */
  void end(Lease lease) {
    guard.lock();
    try {
      underWay.remove(lease);
      changed.signalAll();
    } finally {
      guard.unlock();
    }
  }

  @Override
  public void start() {
    set(true);
  }

  private void set(boolean running) {
    guard.lock();
    try {
      started = running;
      stopping = !running;
    } finally {
      guard.unlock();
    }
  }

  @Override
  public void stop() {
    set(false);
    guard.lock();
    try {
      long nanos = shutdownTimeout.get().toNanos();
      while (nanos > 0 && underWay.values().stream().anyMatch(Running::canEnd)) {
        nanos = changed.awaitNanos(nanos);
      }
      timeoutLeft = Duration.ofNanos(Math.max(0, nanos));
      if (nanos <= 0 && !underWay.isEmpty()) {
        LOGGER.log(
            Level.WARNING,
            "The application is shutting down with @Locked calls still running ({0})"
                + " after {1}; their locks are left to expire unless they finish before the"
                + " client shuts down",
            underWay.size(),
            DurationText.of(shutdownTimeout.get()));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      guard.unlock();
    }
  }

  /** The part of the shutdown timeout that {@link #stop} has not used. */
  Duration timeoutLeft() {
    return timeoutLeft;
  }

  @Override
  public boolean isRunning() {
    guard.lock();
    try {
      return started;
    } finally {
      guard.unlock();
    }
  }

  @Override
  public int getPhase() {
    return PHASE;
  }
}
