package dev.holdfast.engine.session;

import dev.holdfast.engine.flow.SlicedRunner;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Polls the store for each lock or semaphore that a session is waiting for, because a notification
 * can be lost and the store detects a dead holder only at the next request. To poll is to repeat a
 * waiter's request.
 *
 * <p>The cost does not grow with the number of waiters. Each poll of a queue repeats at most two
 * requests: the oldest, which is normally granted next, and one of the others in round-robin order.
 * The second is needed because a retry or a requeue can change the order in the store without the
 * client noticing. Each of n waiters is thus polled within n - 1 polls, however many are added
 * later.
 *
 * <p>A queue is polled when its first holder could expire, or after a third of the TTL minus up to
 * 20% jitter. Queues that are due within a thirtieth of the TTL of each other are polled together,
 * by one timer task. Thread-safe.
 */
final class WaiterPoller {

  private static final long INTERVAL_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);

  private final EngineContext context;
  private final long intervalNanosMax;
  private final ReentrantLock mutex = new ReentrantLock();
  private final TimerSlot timer;

  // Guarded by mutex, as are the fields of their elements.
  private final Map<RequestId, SessionMember> waiters = new HashMap<>();
  private final Map<ResourceId, PolledQueue> queues = new HashMap<>();
  private final TreeSet<PolledQueue> schedule = new TreeSet<>(WaiterPoller::byDueTime);
  private long queuesCreated;
  // Guarded by mutex: whether the timer is set, and for when.
  private boolean armed;
  private long timerNanos;

  /** The session's waiters for one resource; never empty. Guarded by the poller's mutex. */
  private static final class PolledQueue {
    final long creationOrder;
    // The same waiters in two orders. Sized for the usual case of a single waiter.
    final Set<SessionMember> oldestFirst = new LinkedHashSet<>(2);
    final Set<SessionMember> leastRecentlyPolledFirst = new LinkedHashSet<>(2);
    long dueNanos;

    PolledQueue(long creationOrder) {
      this.creationOrder = creationOrder;
    }

    SessionMember oldest() {
      return oldestFirst.iterator().next();
    }

    /** Returns the one or two waiters to poll now, and moves them to the end of the rotation. */
    List<SessionMember> nextToPoll() {
      SessionMember oldest = oldest();
      if (oldestFirst.size() == 1) {
        return List.of(oldest);
      }
      markPolled(oldest);
      SessionMember other = leastRecentlyPolledFirst.iterator().next();
      markPolled(other);
      return List.of(oldest, other);
    }

    private void markPolled(SessionMember waiter) {
      leastRecentlyPolledFirst.remove(waiter);
      leastRecentlyPolledFirst.add(waiter);
    }
  }

  WaiterPoller(EngineContext context, Duration ttl) {
    this.context = context;
    this.timer = new TimerSlot(context.scheduler());
    this.intervalNanosMax = ttl.toNanos() / 3;
  }

  private static int byDueTime(PolledQueue a, PolledQueue b) {
    return a.dueNanos == b.dueNanos
        ? Long.compare(a.creationOrder, b.creationOrder)
        : Long.signum(a.dueNanos - b.dueNanos);
  }

  /** Schedules a poll, using the delay that the store suggests. */
  void add(SessionMember member, Duration checkAgainIn) {
    long suggestedNanos =
        checkAgainIn.compareTo(Duration.ofDays(1)) > 0 ? Long.MAX_VALUE : checkAgainIn.toNanos();
    long interval = Math.max(INTERVAL_NANOS_MIN, Math.min(intervalNanosMax, suggestedNanos));
    long nowNanos = context.time().nanos();
    if (interval == intervalNanosMax) {
      // Add jitter only to the default interval. A shorter one ends when a holder could expire, and
      // the poll should come exactly then.
      interval -= Jitter.below(interval / 5 + 1, nowNanos, member.id());
    }
    long dueNanos = nowNanos + interval;
    mutex.lock();
    try {
      boolean newQueue = !queues.containsKey(member.resource());
      PolledQueue queue = register(member);
      // A poll is never postponed, because the queue's other waiters rely on it.
      if (newQueue || dueNanos - queue.dueNanos < 0) {
        reschedule(queue, dueNanos);
        arm(nowNanos);
      }
    } finally {
      mutex.unlock();
    }
  }

  private PolledQueue register(SessionMember member) {
    PolledQueue queue =
        queues.computeIfAbsent(member.resource(), resource -> new PolledQueue(queuesCreated++));
    if (waiters.putIfAbsent(member.id(), member) == null) {
      queue.oldestFirst.add(member);
      queue.leastRecentlyPolledFirst.add(member);
    }
    return queue;
  }

  void remove(RequestId id) {
    mutex.lock();
    try {
      SessionMember waiter = waiters.remove(id);
      PolledQueue queue = waiter == null ? null : queues.get(waiter.resource());
      if (waiter == null || queue == null) {
        return;
      }
      queue.oldestFirst.remove(waiter);
      queue.leastRecentlyPolledFirst.remove(waiter);
      if (queue.oldestFirst.isEmpty()) {
        queues.remove(waiter.resource());
        schedule.remove(queue);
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
      return queue == null ? null : queue.oldest();
    } finally {
      mutex.unlock();
    }
  }

  void stop() {
    timer.close();
    mutex.lock();
    try {
      waiters.clear();
      queues.clear();
      schedule.clear();
    } finally {
      mutex.unlock();
    }
  }

  private void reschedule(PolledQueue queue, long dueNanos) {
    schedule.remove(queue);
    queue.dueNanos = dueNanos;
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
        queue.nextToPoll().forEach(waiter -> polls.add(waiter::poll));
        // A response to these polls may bring the next one forward.
        reschedule(queue, nowNanos + intervalNanosMax);
      }
      arm(nowNanos);
    } finally {
      mutex.unlock();
    }
    SlicedRunner.run(polls, context.scheduler());
  }
}
