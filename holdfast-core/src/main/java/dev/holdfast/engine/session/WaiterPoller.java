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
 * Polls the store for each lock or semaphore that a session is waiting for, because a notification
 * can be lost and the store detects a dead holder only at the next request. To poll is to repeat a
 * waiter's request.
 *
 * <p>The cost does not grow with the number of waiters. Each poll of a queue repeats the oldest
 * request and one other request, chosen round robin, because retries may have changed their order
 * in the store. A queue is polled when its first holder could expire, or after a third of the TTL
 * minus up to 20% jitter. Queues that are due within a thirtieth of the TTL of each other are
 * polled together, by one timer task. Thread-safe.
 */
final class WaiterPoller {

  private static final long INTERVAL_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);

  private final EngineContext context;
  private final long intervalNanosMax;
  private final ReentrantLock mutex = new ReentrantLock();
  private final TimerSlot timer;

  // Guarded by mutex, as are the fields of their elements.
  private final Map<RequestId, WaiterNode> nodes = new HashMap<>();
  private final Map<ResourceId, PolledQueue> queues = new HashMap<>();
  private final TreeSet<PolledQueue> schedule = new TreeSet<>(WaiterPoller::byDueTime);
  private long queuesCreated;
  // Guarded by mutex: whether the timer is set, and for when.
  private boolean armed;
  private long timerNanos;

  /** A node in the circular list of a queue's waiters. Guarded by the poller's mutex. */
  private static final class WaiterNode {
    final SessionMember member;
    WaiterNode previous = this;
    WaiterNode next = this;

    WaiterNode(SessionMember member) {
      this.member = member;
    }
  }

  /** The session's waiters for one resource. Guarded by the poller's mutex. */
  private static final class PolledQueue {
    final long creationOrder;
    WaiterNode oldest;
    WaiterNode lastPolled;
    long dueNanos;
    // Whether the due time is only a fallback in case the poll gets no response. The next response
    // replaces it.
    boolean provisional = true;

    PolledQueue(long creationOrder, WaiterNode first) {
      this.creationOrder = creationOrder;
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
    if (queue != null && nodes.containsKey(member.id())) {
      return queue;
    }
    WaiterNode node = new WaiterNode(member);
    nodes.put(member.id(), node);
    if (queue == null) {
      queue = new PolledQueue(queuesCreated++, node);
      queues.put(member.resource(), queue);
    } else {
      node.next = queue.oldest;
      node.previous = queue.oldest.previous;
      node.previous.next = node;
      node.next.previous = node;
    }
    return queue;
  }

  void remove(RequestId id) {
    mutex.lock();
    try {
      WaiterNode node = nodes.remove(id);
      PolledQueue queue = node == null ? null : queues.get(node.member.resource());
      if (node == null || queue == null) {
        return;
      }
      if (node.next == node) {
        queues.remove(node.member.resource());
        schedule.remove(queue);
      }
      node.previous.next = node.next;
      node.next.previous = node.previous;
      if (queue.oldest == node) {
        queue.oldest = node.next;
      }
      if (queue.lastPolled == node) {
        queue.lastPolled = node.previous;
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
      nodes.clear();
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
        WaiterNode other = queue.lastPolled.next == queue.oldest ? queue.oldest : queue.lastPolled;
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
