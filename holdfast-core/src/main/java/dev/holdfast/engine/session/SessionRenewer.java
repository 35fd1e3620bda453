package dev.holdfast.engine.session;

import dev.holdfast.engine.flight.FlightEvents;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Renews one session until it ends. One error never ends it: only "renewed" and "lost" end a
 * period.
 *
 * <pre>
 *   IDLE --timer, TTL/3 after the last sending--> SENT --renewed--> IDLE
 *                                                  |--gone--> (the session is lost) ENDED
 *                                                  |--failed--> PAUSING --short timer--> SENT
 *                                                  '--no answer for TTL/6--> SENT (another one beside)
 * </pre>
 *
 * <p>Doubled or late renewals only extend, so a slow attempt is never waited for. The first attempt
 * of a period also looks after some requests that are held; those that follow a failure don't, so
 * that nothing but the session itself can be in their way.
 *
 * <p>Runs on the timer and on the store's threads; the mutex is held for a few instructions, never
 * while calling out.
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
  // Guarded by mutex: attempts that were sent and have no answer.
  private int inFlight;
  // Guarded by mutex: whether the last attempt that has ended failed.
  private boolean failed;
  // Guarded by mutex: both clocks at the start and at each attempt, as far back as is still needed.
  private final Deque<ClockReading> readings = new ArrayDeque<>();

  private record ClockReading(long nanos, long wallMillis) {}

  /** What became of an attempt. Called on a thread of the store. */
  interface Listener {

    /** The store has confirmed an attempt that was sent at these times. */
    void onRenewed(long sentNanos, long sentWallMillis);

    /** The store says that the session has ended. */
    void onGone();
  }

  /**
   * Prepares the renewals of a session.
   *
   * @param heldSample chooses the requests to look after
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

  /** Sends an attempt now unless one is on its way. */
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
    boolean first;
    ClockReading sent;
    mutex.lock();
    try {
      if (stopped) {
        return;
      }
      first = inFlight == 0 && !failed;
      inFlight++;
      sent = readClocks();
      readings.addLast(sent);
    } finally {
      mutex.unlock();
    }
    timer.schedule(this::attempt, responseTimeoutNanos);
    session
        .renew(first ? heldSample.get() : List.of())
        .whenComplete((answer, failure) -> onAnswer(answer, failure, sent));
  }

  private void onAnswer(
      @Nullable RenewAnswer answer, @Nullable Throwable failure, ClockReading sent) {
    mutex.lock();
    try {
      inFlight--;
      failed = failure != null;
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
      long fromNanos = session.renewedFrom(sent.nanos());
      // Counting back from the sending would hide a suspension in between from the lease clock.
      ClockReading base = lastReadingUpTo(fromNanos, sent);
      listener.onRenewed(fromNanos, base.wallMillis() + (fromNanos - base.nanos()) / 1_000_000);
    } else {
      listener.onGone();
    }
  }

  /** Drops the readings before it: a renewal that counts from earlier extends nothing. */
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
