package dev.holdfast.spring.shutdown;

import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.support.Caller;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/**
 * Tracks the {@code @Locked} calls and partition workers in flight, and waits for them before
 * Spring closes connections. New calls are still accepted: they may come from work that Spring
 * waits for only later, such as an executor's last tasks or a destroy method. {@link
 * ClientShutdown} ends that.
 */
public final class GuardedCalls implements SmartLifecycle {

  /**
   * Makes Spring stop this bean after schedulers and executors (phase {@code Integer.MAX_VALUE /
   * 2}) and before connections (phase 0). Higher phases stop first.
   */
  static final int PHASE = Integer.MAX_VALUE / 2 - 4096;

  /** How often {@link #stop} checks whether an awaited call can still finish. */
  private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final Logger LOGGER = System.getLogger(GuardedCalls.class.getName());

  /**
   * A call in progress.
   *
   * @param thread the thread that runs the whole call; null if the work continues on other threads
   */
  public record RunningCall(@Nullable Thread thread, CountDownLatch ended) {

    /**
     * False if this call's thread is itself stopping the application: waiting for the call would
     * then deadlock.
     */
    private boolean canFinish() {
      return thread == null || (thread != Thread.currentThread() && !Caller.isExiting(thread));
    }
  }

  private final Supplier<Duration> shutdownTimeout;
  private final Set<RunningCall> inFlight = ConcurrentHashMap.newKeySet();
  private volatile boolean started;
  // Set before the scheduler awaits its jobs, which precedes stop().
  public volatile boolean closing;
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
  public RunningCall begin(boolean synchronous) {
    Thread thread = synchronous ? Thread.currentThread() : null;
    RunningCall call = new RunningCall(thread, new CountDownLatch(1));
    inFlight.add(call);
    return call;
  }

  /** Unregisters a call after its lease is released, on any thread. */
  public void end(RunningCall call) {
    inFlight.remove(call);
    call.ended().countDown();
  }

  @Override
  public void start() {
    started = true;
  }

  @Override
  public void stop() {
    started = false;
    long nanos = shutdownTimeout.get().toNanos();
    long deadline = System.nanoTime() + nanos;
    try {
      // Do not wait for later calls, since a steady stream of them would use up the timeout.
      for (RunningCall call : List.copyOf(inFlight)) {
        while (nanos > 0 && inFlight.contains(call) && call.canFinish()) {
          var _ = call.ended().await(Math.min(nanos, RECHECK_NANOS), TimeUnit.NANOSECONDS);
          nanos = deadline - System.nanoTime();
        }
      }
      timeoutLeft = Duration.ofNanos(Math.max(0, nanos));
      if (nanos <= 0 && !inFlight.isEmpty()) {
        LOGGER.log(
            Level.WARNING,
            "The application is shutting down with locked calls or holds still running ({0})"
                + " after {1}; their locks are left to expire unless they finish before the"
                + " client shuts down",
            inFlight.size(),
            DurationText.of(shutdownTimeout.get()));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** The part of the shutdown timeout that {@link #stop} has not used. */
  public Duration timeoutLeft() {
    return timeoutLeft;
  }

  @Override
  public boolean isRunning() {
    return started;
  }

  @Override
  public int getPhase() {
    return PHASE;
  }
}
