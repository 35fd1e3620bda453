package dev.holdfast.engine.session;

import dev.holdfast.HoldfastException;
import dev.holdfast.engine.flight.FlightEvents;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Renews one session until it ends. Failed attempts are retried until the session is renewed or
 * lost.
 *
 * <pre>
 * idle    --TTL/3 after the last attempt was sent--> sent
 * sent    --renewed-->                               idle
 * sent    --session gone-->                          stopped
 * sent    --failed-->                                backoff
 * sent    --no response for TTL/6-->                 sent (a second attempt in parallel)
 * backoff --short delay-->                           sent
 * </pre>
 *
 * <p>Duplicate or late renewals can only extend the session, so a slow attempt is never awaited.
 * The first attempt of a period also verifies some held locks. Retries skip that check, so that a
 * problem with one lock cannot make them fail.
 *
 * <p>Runs on the timer and on store threads. The mutex is held briefly, and never while calling
 * out.
 */
final class SessionRenewer {

  private final EngineContext context;
  private final StoreSession session;
  private final Listener listener;
  private final TimerSlot timer;
  private final Supplier<List<Known>> heldSample;
  private final long periodNanos;
  private final long responseTimeoutNanos;
  private final long retryDelayNanos;

  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex.
  private boolean stopped;
  // Guarded by mutex: attempts without a response.
  private int inFlight;
  // Written under mutex and read anywhere: the failure of the last completed attempt, if any.
  private volatile @Nullable Throwable lastFailure;
  // Guarded by mutex: readings of both clocks, taken at the start and at each attempt. Readings
  // that are no longer needed are dropped.
  private final Deque<ClockReading> readings = new ArrayDeque<>();

  private record ClockReading(long nanos, long wallMillis) {}

  /** Receives the result of an attempt. Called on a store thread. */
  interface Listener {

    /** The store has confirmed an attempt that was sent at these times. */
    void onRenewed(long sentNanos, long sentWallMillis);

    /** The store reported that the session has ended. */
    void onGone();
  }

  /**
   * Creates a renewer, which is idle until {@link #start}.
   *
   * @param heldSample selects the held requests to verify
   */
  SessionRenewer(
      EngineContext context,
      StoreSession session,
      Listener listener,
      Supplier<List<Known>> heldSample) {
    this.context = context;
    this.session = session;
    this.listener = listener;
    this.heldSample = heldSample;
    this.timer = new TimerSlot(context.scheduler());
    Duration ttl = session.ttl();
    this.periodNanos = session.renewalInterval().toNanos();
    this.responseTimeoutNanos = ttl.toNanos() / 6;
    this.retryDelayNanos = Math.min(ttl.toNanos() / 30, Duration.ofSeconds(1).toNanos());
    readings.add(readClocks());
  }

  private ClockReading readClocks() {
    TimeSource time = context.time();
    return new ClockReading(time.nanos(), time.wallMillis());
  }

  void start() {
    timer.schedule(this::attempt, periodNanos);
  }

  /** Sends an attempt now, unless one is in flight. */
  void renewNow() {
    mutex.lock();
    try {
      if (inFlight > 0) {
        return;
      }
    } finally {
      mutex.unlock();
    }
    attempt();
  }

  /** Returns a sentence to append to a log message; empty unless the last attempt failed. */
  String describeFailure() {
    Throwable failure = lastFailure;
    // Only the messages of our own exceptions are known to contain no secret.
    return failure != null && Futures.cause(failure) instanceof HoldfastException own
        ? " The last renewal failed: " + own.getMessage()
        : "";
  }

  void stop() {
    mutex.lock();
    try {
      stopped = true;
      timer.close();
    } finally {
      mutex.unlock();
    }
  }

  private void attempt() {
    boolean firstOfPeriod;
    ClockReading sent;
    mutex.lock();
    try {
      if (stopped) {
        return;
      }
      firstOfPeriod = inFlight == 0 && lastFailure == null;
      inFlight++;
      sent = readClocks();
      readings.addLast(sent);
    } finally {
      mutex.unlock();
    }
    timer.schedule(this::attempt, responseTimeoutNanos);
    session
        .renew(firstOfPeriod ? heldSample.get() : List.of())
        .whenComplete((answer, failure) -> onAnswer(answer, failure, sent));
  }

  private void onAnswer(
      @Nullable RenewAnswer answer, @Nullable Throwable failure, ClockReading sent) {
    mutex.lock();
    try {
      inFlight--;
      lastFailure = failure;
      if (stopped) {
        return;
      }
    } finally {
      mutex.unlock();
    }
    long tookNanos = context.time().nanos() - sent.nanos();
    boolean renewed = failure == null && answer == RenewAnswer.RENEWED;
    Duration took = Duration.ofNanos(tookNanos);
    FlightEvents.recordRenewal(session.id(), renewed, took);
    context.callbacks().notifyListeners(listener -> listener.onRenewal(renewed, took));
    if (failure != null) {
      timer.schedule(this::attempt, retryDelayNanos);
    } else if (renewed) {
      timer.schedule(this::attempt, periodNanos - tookNanos);
      long validFromNanos = session.renewedFrom(sent.nanos());
      // The store may count the TTL from a time before the renewal was sent. To get the wall-clock
      // value of that time, count forward from an earlier reading. Counting back from the send time
      // would skip over any system suspend in between, and LeaseClock would not detect it.
      ClockReading base = lastReadingUpTo(validFromNanos, sent);
      listener.onRenewed(
          validFromNanos, base.wallMillis() + (validFromNanos - base.nanos()) / 1_000_000);
    } else {
      listener.onGone();
    }
  }

  /**
   * Returns the last reading taken at or before the given time. Older readings are dropped, because
   * a renewal that counts from an earlier time would not extend the session.
   */
  private ClockReading lastReadingUpTo(long nanos, ClockReading sent) {
    mutex.lock();
    try {
      ClockReading last = readings.removeFirst();
      while (!readings.isEmpty() && nanos - readings.getFirst().nanos() >= 0) {
        last = readings.removeFirst();
      }
      readings.addFirst(last);
      return nanos == sent.nanos() ? sent : last;
    } finally {
      mutex.unlock();
    }
  }
}
