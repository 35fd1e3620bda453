package dev.holdfast.demo.event;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records events, passes them to a listener, and lets a demo wait for them. Thread-safe. */
public final class EventLog {

  private final Consumer<Event> listener;
  private final List<Event> events = new ArrayList<>();
  private @Nullable RuntimeException failure;

  /** Creates an empty log. The listener is called for one event at a time. */
  public EventLog(Consumer<Event> listener) {
    this.listener = listener;
  }

  /** Adds an event. If the listener fails, so does the demo. */
  public synchronized void add(Event event) {
    events.add(event);
    try {
      listener.accept(event);
    } catch (DemoFailedException e) {
      fail(e);
    }
    notifyAll();
  }

  /** Makes all current and future waits throw. Only the first failure is kept. */
  public synchronized void fail(RuntimeException reason) {
    if (failure == null) {
      failure = reason;
      notifyAll();
    }
  }

  /** All events so far, sorted by time. */
  public synchronized List<Event> events() {
    return events.stream().sorted(Comparator.comparingLong(Event::micros)).toList();
  }

  /**
   * Waits until the process or server named by {@code lane} has an event of one of the given types.
   *
   * @throws DemoFailedException on timeout
   */
  public synchronized Event await(
      String lane, Duration timeout, EventType first, EventType... others)
      throws InterruptedException {
    Set<EventType> wanted = EnumSet.of(first, others);
    long endNanos = System.nanoTime() + timeout.toNanos();
    while (true) {
      if (failure != null) {
        throw failure;
      }
      for (Event event : events) {
        if (event.lane().equals(lane) && wanted.contains(event.type())) {
          return event;
        }
      }
      long leftMillis = (endNanos - System.nanoTime()) / 1_000_000;
      if (leftMillis <= 0) {
        throw new DemoFailedException(
            "timed out after %ds waiting for %s: %s".formatted(timeout.toSeconds(), lane, wanted));
      }
      wait(leftMillis);
    }
  }

  /** The number of events of a type. */
  public synchronized int count(EventType type) {
    return (int) events.stream().filter(event -> event.type() == type).count();
  }

  /** Waits until there are {@code count} events of a type, from any process or server. */
  public synchronized void awaitCount(EventType type, int count, Duration timeout)
      throws InterruptedException {
    long endNanos = System.nanoTime() + timeout.toNanos();
    while (count(type) < count) {
      if (failure != null) {
        throw failure;
      }
      long leftMillis = (endNanos - System.nanoTime()) / 1_000_000;
      if (leftMillis <= 0) {
        throw new DemoFailedException(
            "timed out after %ds with %d of %d events %s"
                .formatted(timeout.toSeconds(), count(type), count, type));
      }
      wait(leftMillis);
    }
  }
}
