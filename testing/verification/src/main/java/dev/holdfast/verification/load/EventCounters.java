package dev.holdfast.verification.load;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Counts events by name. Thread-safe. */
public final class EventCounters {

  private final Map<String, Long> values = new ConcurrentHashMap<>();

  /** Counts one event. */
  public void add(String name) {
    add(name, 1);
  }

  /** Adds to a count; the amount may be negative. */
  public void add(String name, long amount) {
    values.merge(name, amount, Long::sum);
  }

  /** The current counts. */
  public Counts counts() {
    return new Counts(values);
  }
}
