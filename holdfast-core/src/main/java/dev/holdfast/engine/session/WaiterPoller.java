package dev.holdfast.engine.session;

import dev.holdfast.engine.flow.SlicedRunner;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Polls the store queues in which a session has waiters, because a notification can be lost and a
 * dead holder is only detected by the next request.
 *
 * <p>The cost does not grow with the number of waiters. Each poll repeats the oldest request and
 * one other request, chosen round robin, because retries may have changed their order in the store.
 * A queue is polled when its first holder could expire, or after a third of the TTL minus up to 20%
 * jitter. Queues that are due within a thirtieth of the TTL of each other are polled together, by
 * one timer task. Thread-safe.
 */
final class WaiterPoller {

  private static final long INTERVAL_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);

  private final EngineContext context;
  private final long intervalNanosMax;
  private final ReentrantLock mutex = new ReentrantLock();
  private final TimerSlot timer;

  // Guarded by mutex, as are the fields of their elements.
  private final Map<RequestId, Entry> entries = new HashMap<>();
  private final Map<ResourceId, PolledQueue> queues = new HashMap<>();
  private final TreeSet<PolledQueue> schedule = new TreeSet<>(WaiterPoller::byDueTime);
  private long queuesCreated;
  // Guarded by mutex: whether the timer is set, and for when.
  private boolean armed;
  private long timerNanos;

  /** A node in the circular list of a queue's waiters. Guarded by the poller's mutex. */
  private static final class Entry {
    final SessionMember member;
    Entry previous = this;
    Entry next = this;

    Entry(SessionMember member) {
      this.member = member;
    }
  }

  /** The session's waiters for one resource. Guarded by the poller's mutex. */
  private static final class PolledQueue {
    final long number;
    Entry oldest;
    Entry lastPolled;
    long dueNanos;
    // Whether the due time is only a fallback in case the poll gets no response. The next response
    // replaces it.
    boolean provisional = true;

    PolledQueue(long number, Entry first) {
      this.number = number;
      this.oldest = first;
      this.lastPolled = first;
    }
  }

  WaiterPoller(EngineContext context, Duration ttl) {
    this.context = context;
    this.timer = new TimerSlot(context.scheduler());
    this.intervalNanosMax = ttl.toNanos() / 3;
  }

  private static int byDueTime(PolledQueue a, PolledQueue b) {
    return a.dueNanos == b.dueNanos
        ? Long.compare(a.number, b.number)
        : Long.signum(a.dueNanos - b.dueNanos);
  }

  /** Schedules a poll, using the delay that the store suggests. */
  void add(SessionMember member, Duration checkAgainIn) {
    long suggestedNanos =
        checkAgainIn.compareTo(Duration.ofDays(1)) > 0 ? Long.MAX_VALUE : checkAgainIn.toNanos();
    long interval = Math.max(INTERVAL_NANOS_MIN, Math.min(intervalNanosMax, suggestedNanos));
    long nowNanos = context.time().nanos();
    if (interval == intervalNanosMax) {
      // Add jitter only to the default interval, so that a holder's expiry is polled at its exact
      // time.
      interval -= Jitter.below(interval / 5 + 1, nowNanos, member.id());
    }
    long dueNanos = nowNanos + interval;
    mutex.lock();
    try {
      PolledQueue queue = register(member);
      if (queue.provisional || dueNanos - queue.dueNanos < 0) {
        reschedule(queue, dueNanos, false);
        arm(nowNanos);
      }
    } finally {
      mutex.unlock();
    }
  }

  private PolledQueue register(SessionMember member) {
    PolledQueue queue = queues.get(member.resource());
    if (queue != null && entries.containsKey(member.id())) {
      return queue;
    }
    Entry entry = new Entry(member);
    entries.put(member.id(), entry);
    if (queue == null) {
      queue = new PolledQueue(queuesCreated++, entry);
      queues.put(member.resource(), queue);
    } else {
      entry.next = queue.oldest;
      entry.previous = queue.oldest.previous;
      entry.previous.next = entry;
      entry.next.previous = entry;
    }
    return queue;
  }

  void remove(RequestId id) {
    mutex.lock();
    try {
      Entry entry = entries.remove(id);
      PolledQueue queue = entry == null ? null : queues.get(entry.member.resource());
      if (entry == null || queue == null) {
        return;
      }
      if (entry.next == entry) {
        queues.remove(entry.member.resource());
        schedule.remove(queue);
      }
      entry.previous.next = entry.next;
      entry.next.previous = entry.previous;
      if (queue.oldest == entry) {
        queue.oldest = entry.next;
      }
      if (queue.lastPolled == entry) {
        queue.lastPolled = entry.previous;
      }
    } finally {
      mutex.unlock();
    }
  }

  /**
   * The oldest waiter for a resource, or null. It is polled after another waiter turns out to have
   * missed a notification.
   */
  @Nullable SessionMember oldest(ResourceId resource) {
    mutex.lock();
    try {
      PolledQueue queue = queues.get(resource);
      return queue == null ? null : queue.oldest.member;
    } finally {
      mutex.unlock();
    }
  }

  void stop() {
    timer.close();
    mutex.lock();
    try {
      entries.clear();
      queues.clear();
      schedule.clear();
    } finally {
      mutex.unlock();
    }
  }

  private void reschedule(PolledQueue queue, long dueNanos, boolean provisional) {
    schedule.remove(queue);
    queue.dueNanos = dueNanos;
    queue.provisional = provisional;
    schedule.add(queue);
  }

  private void arm(long nowNanos) {
    if (!schedule.isEmpty() && (!armed || schedule.first().dueNanos - timerNanos < 0)) {
      armed = true;
      timerNanos = schedule.first().dueNanos;
      timer.schedule(this::tick, timerNanos - nowNanos);
    }
  }

  private void tick() {
    List<Runnable> polls = new ArrayList<>();
    mutex.lock();
    try {
      armed = false;
      long nowNanos = context.time().nanos();
      long horizonNanos = nowNanos + intervalNanosMax / 10;
      while (!schedule.isEmpty() && schedule.first().dueNanos - horizonNanos <= 0) {
        PolledQueue queue = schedule.first();
        polls.add(queue.oldest.member::poll);
        Entry other = queue.lastPolled.next == queue.oldest ? queue.oldest : queue.lastPolled;
        queue.lastPolled = other.next;
        if (queue.lastPolled != queue.oldest) {
          polls.add(queue.lastPolled.member::poll);
        }
        reschedule(queue, nowNanos + intervalNanosMax, true);
      }
      arm(nowNanos);
    } finally {
      mutex.unlock();
    }
    SlicedRunner.run(polls, context.scheduler());
  }
}
