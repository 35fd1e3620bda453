package dev.holdfast.redis.simulation;

import java.util.ArrayDeque;
import java.util.Queue;

/**
 * One direction of a simulated connection. Delivers messages in order, in virtual time, with the
 * latency and bandwidth of its {@link Route}.
 */
final class Pipe {

  private record Message(long dueNanos, Runnable delivery) {}

  private final Route route;
  private final Queue<Message> messages = new ArrayDeque<>();
  private long busyUntilNanos;
  private boolean scheduled;

  Pipe(Route route) {
    this.route = route;
  }

  void send(int bytes, Runnable delivery) {
    long startNanos = Math.max(busyUntilNanos, route.time.elapsedNanos());
    busyUntilNanos = startNanos + bytes * 1_000_000_000L / route.bytesPerSecond;
    messages.add(new Message(busyUntilNanos + route.latencyNanos(), delivery));
    scheduleNextDelivery();
  }

  void dropAll() {
    messages.clear();
  }

  private void scheduleNextDelivery() {
    if (!scheduled && !messages.isEmpty()) {
      scheduled = true;
      var _ = route.time.schedule(this::deliver, untilNextNanos());
    }
  }

  private long untilNextNanos() {
    return Math.max(messages.element().dueNanos(), route.stalledUntilNanos)
        - route.time.elapsedNanos();
  }

  private void deliver() {
    while (!messages.isEmpty() && untilNextNanos() <= 0) {
      messages.remove().delivery().run();
    }
    scheduled = false;
    scheduleNextDelivery();
  }
}
