package dev.holdfast.demo.event;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Collects what happens, tells it on, and lets a demo wait for it. Thread-safe. */
public final class EventLog {

  private final Consumer<Event> listener;
  private final List<Event> events = new ArrayList<>();
  private @Nullable RuntimeException failure;

  /** With somebody who is told of each event, one after the other. */
  public EventLog(Consumer<Event> listener) {
    this.listener = listener;
  }

  /** Adds an event. If its listener fails, so does the demo. */
  public synchronized void add(Event event) {
    events.add(event);
    try {
      listener.accept(event);
    } catch (DemoFailedException e) {
      fail(e);
    }
    notifyAll();
  }

  /** Ends all waiting: something is wrong with the stage. The first failure counts. */
  public synchronized void fail(RuntimeException reason) {
    if (failure == null) {
      failure = reason;
      notifyAll();
    }
  }

  /** All events until now, in the order of their times. */
  public synchronized List<Event> events() {
    return events.stream().sorted(Comparator.comparingLong(Event::micros)).toList();
  }

  /**
   * Waits until one of some things has happened in a lane.
   *
   * @throws DemoFailedException if it does not in time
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

  /** How often something has happened. */
  public synchronized int count(EventType type) {
    return (int) events.stream().filter(event -> event.type() == type).count();
  }

  /** Waits until something has happened so many times, in whichever lanes. */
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
