package dev.holdfast.engine.session;

import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.RequestId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Polls queued requests, because a notification can be lost and a dead holder is only detected by
 * the next request.
 *
 * <p>A request is due when the first holder could expire, or after a third of the TTL less up to 20
 * % jitter. Requests due within a thirtieth of the TTL are polled together, on one timer.
 * Thread-safe.
 */
final class WaiterPoller {

  private static final long INTERVAL_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);

  private final EngineContext context;
  private final long intervalNanosMax;
  private final Map<RequestId, Due> due = new ConcurrentHashMap<>();

  private final ReentrantLock mutex = new ReentrantLock();
  private final TimerSlot timer;

  // Guarded by mutex: whether the timer is set, and for when.
  private boolean armed;
  private long timerNanos;

  private record Due(SessionMember member, long atNanos) {}

  WaiterPoller(EngineContext context, Duration ttl) {
    this.context = context;
    this.timer = new TimerSlot(context.scheduler());
    this.intervalNanosMax = ttl.toNanos() / 3;
  }

  /** Schedules a poll, using the delay that the store suggests. */
  void watch(SessionMember member, Duration checkAgainIn) {
    long wanted =
        checkAgainIn.compareTo(Duration.ofDays(1)) > 0 ? Long.MAX_VALUE : checkAgainIn.toNanos();
    long interval = Math.max(INTERVAL_NANOS_MIN, Math.min(intervalNanosMax, wanted));
    long jittered = interval;
    if (interval == intervalNanosMax) {
      // A holder's own end is worth waiting for exactly; only the idle interval is spread.
      jittered = interval - Jitter.below(interval / 5 + 1, context.time().nanos(), member.id());
    }
    long atNanos = context.time().nanos() + jittered;
    due.put(member.id(), new Due(member, atNanos));
    arm(atNanos);
  }

  /** The member waits no more. */
  void forget(RequestId id) {
    due.remove(id);
  }

  void end() {
    timer.close();
    due.clear();
  }

  private void arm(long atNanos) {
    mutex.lock();
    try {
      if (!armed || atNanos - timerNanos < 0) {
        armed = true;
        timerNanos = atNanos;
        timer.schedule(this::tick, atNanos - context.time().nanos());
      }
    } finally {
      mutex.unlock();
    }
  }

  private void tick() {
    mutex.lock();
    try {
      armed = false;
    } finally {
      mutex.unlock();
    }
    long horizonNanos = context.time().nanos() + intervalNanosMax / 10;
    List<SessionMember> members = new ArrayList<>();
    Due next = null;
    for (Due entry : due.values()) {
      if (entry.atNanos() - horizonNanos <= 0) {
        members.add(entry.member());
      } else if (next == null || entry.atNanos() - next.atNanos() < 0) {
        next = entry;
      }
    }
    if (next != null) {
      arm(next.atNanos());
    }
    for (SessionMember member : members) {
      due.remove(member.id());
      member.poll();
    }
  }
}
