package dev.holdfast.store.support;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Measures the time that a new client spends in its own JVM, mostly loading classes, so that
 * timeouts can exclude it. A driver alternates between that work and waiting for the server within
 * one call, so the only way to tell them apart is to sample what its threads do.
 *
 * <p>Only timeouts may use this. The validity of a lease always follows the real clock.
 *
 * <p>Thread-safe. Samples run on a timer thread, from a call of {@link #observe} until the client
 * is idle, and never after {@link #end} or beyond {@link #OBSERVED_NANOS_MAX}.
 */
public final class SlowStart {

  static final long SAMPLE_NANOS = Duration.ofMillis(50).toNanos();
  static final int IDLE_SAMPLES_MAX = 20;

  /** Bounds the cost of sampling, and the time by which any wait is extended. */
  static final long OBSERVED_NANOS_MAX = Duration.ofSeconds(60).toNanos();

  /** Excludes nothing. */
  public static final SlowStart NONE = new SlowStart();

  /** Tells whether the client is working, rather than waiting. */
  interface Probe {
    boolean isBusy(@Nullable Thread caller);
  }

  /** A period of work, and all earlier ones. */
  private record Period(long startNanos, long endNanos, @Nullable Period earlier) {}

  /** If the latest sample was {@code busy}, the work is taken to go on until the next. */
  private record State(long sampleNanos, boolean busy, long budgetNanos, @Nullable Period work) {}

  private final TimeSource time;
  private final Scheduler timer;
  private final Probe probe;
  private final AtomicBoolean sampling = new AtomicBoolean();

  // Written only by the thread that has set sampling, and then by its samples.
  private volatile State state = new State(0, false, OBSERVED_NANOS_MAX, null);

  // Written by any thread. A lost update only changes for how long the samples go on.
  private volatile int idleSamples;
  private volatile boolean connecting;
  private volatile boolean queried;
  private volatile @Nullable Thread caller;
  private volatile boolean ended;

  private SlowStart() {
    this(new StoppedTime(), (task, delayNanos) -> () -> {}, thread -> false);
    ended = true;
  }

  /** Observes the given threads, with samples on the given timer. */
  public SlowStart(TimeSource time, Scheduler timer, ClientThreads threads) {
    this(time, timer, new BusyThreads(threads));
  }

  SlowStart(TimeSource time, Scheduler timer, Probe probe) {
    this.time = time;
    this.timer = timer;
    this.probe = probe;
  }

  /** Returns a scheduler for timeouts, whose delays exclude a slow start. */
  public Scheduler timeouts(Scheduler scheduler) {
    return (task, delayNanos) ->
        ended
            ? scheduler.schedule(task, delayNanos)
            : new Timeout(scheduler, task, delayNanos).start();
  }

  /** Announces that the calling thread begins an operation, whose classes may not be loaded yet. */
  public void observe() {
    if (ended) {
      return;
    }
    caller = Thread.currentThread();
    idleSamples = 0;
    if (sampling.compareAndSet(false, true)) {
      state = new State(time.nanos(), false, state.budgetNanos, state.work);
      var _ = timer.schedule(this::sample, SAMPLE_NANOS);
    }
  }

  /** Observes only the first query, because a client that only reads never ends its start. */
  public void observeQuery() {
    if (!queried) {
      queried = true;
      observe();
    }
  }

  /** Continues to observe until the client has connected, however idle it is. */
  public void continueUntil(CompletableFuture<?> connected) {
    connecting = true;
    observe();
    var _ = connected.whenComplete((value, failure) -> connecting = false);
  }

  /** Ends the start. Timeouts that begin later follow the real clock. */
  public void end() {
    if (!ended) {
      ended = true;
      caller = null;
    }
  }

  private void sample() {
    State last = state;
    boolean busy = !ended && probe.isBusy(caller);
    long nowNanos = time.nanos();
    long elapsedNanos = Math.min(nowNanos - last.sampleNanos, last.budgetNanos);
    if (elapsedNanos == last.budgetNanos) {
      end();
    }
    Period work =
        busy || last.busy
            ? new Period(last.sampleNanos, last.sampleNanos + elapsedNanos, last.work)
            : last.work;
    state = new State(nowNanos, busy && !ended, last.budgetNanos - elapsedNanos, work);
    int idle = busy || connecting ? 0 : idleSamples + 1;
    idleSamples = idle;
    if (ended || idle >= IDLE_SAMPLES_MAX) {
      caller = null;
      sampling.set(false);
    } else {
      var _ = timer.schedule(this::sample, SAMPLE_NANOS);
    }
  }

  /** How much of the time since the given moment the client has spent starting. */
  public long nanosSince(long startNanos) {
    State current = state;
    long nanos = 0;
    if (current.busy) {
      long sinceSample = Math.min(time.nanos() - current.sampleNanos, current.budgetNanos);
      nanos = overlap(current.sampleNanos, current.sampleNanos + sinceSample, startNanos);
    }
    for (Period work = current.work;
        work != null && work.endNanos - startNanos > 0;
        work = work.earlier) {
      nanos += overlap(work.startNanos, work.endNanos, startNanos);
    }
    return nanos;
  }

  private static long overlap(long fromNanos, long toNanos, long sinceNanos) {
    return Math.max(0, Math.min(toNanos - fromNanos, toNanos - sinceNanos));
  }

  /**
   * Whether an attempt has outlasted a timeout mostly because of the start. A driver or server that
   * has ended it by its own clock then deserves another attempt, which finds the classes loaded.
   */
  public boolean hasUsedUp(long startNanos, Duration timeout) {
    long elapsedNanos = time.nanos() - startNanos;
    long startingNanos = nanosSince(startNanos);
    return startingNanos > 0
        && elapsedNanos >= timeout.toNanos()
        && elapsedNanos - startingNanos < timeout.toNanos() / 2;
  }

  /** Like {@link Blocking#await}, but the timeout excludes the start. */
  public boolean await(CompletableFuture<?> stage, long nanos, TimeSource clock) {
    long startNanos = clock.nanos();
    long excludedNanos = 0;
    long waitNanos = nanos;
    while (!Blocking.await(stage, waitNanos, clock)) {
      waitNanos = nanosSince(startNanos) - excludedNanos;
      if (nanos <= 0 || waitNanos <= 0) {
        return false;
      }
      excludedNanos += waitNanos;
    }
    return true;
  }

  /** A timer that is set again for as long as the start has delayed it. */
  private final class Timeout implements Scheduler.Timer, Runnable {
    private final Scheduler scheduler;
    private final Runnable task;
    private final long startNanos = time.nanos();
    private final long delayNanos;
    private volatile Scheduler.@Nullable Timer pending;
    private volatile boolean cancelled;

    Timeout(Scheduler scheduler, Runnable task, long delayNanos) {
      this.scheduler = scheduler;
      this.task = task;
      this.delayNanos = delayNanos;
    }

    Timeout start() {
      pending = scheduler.schedule(this, delayNanos);
      return this;
    }

    @Override
    public void run() {
      if (cancelled) {
        return;
      }
      long remainingNanos = delayNanos - (time.nanos() - startNanos - nanosSince(startNanos));
      if (remainingNanos > 0) {
        pending = scheduler.schedule(this, Math.max(remainingNanos, SAMPLE_NANOS));
      } else {
        task.run();
      }
    }

    @Override
    public void cancel() {
      cancelled = true;
      Scheduler.Timer current = pending;
      if (current != null) {
        current.cancel();
      }
    }
  }

  private static final class StoppedTime implements TimeSource {
    @Override
    public long nanos() {
      return 0;
    }

    @Override
    public long wallMillis() {
      return 0;
    }
  }
}
