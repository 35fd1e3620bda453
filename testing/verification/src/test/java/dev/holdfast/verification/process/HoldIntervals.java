package dev.holdfast.verification.process;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Collects the time intervals during which processes on one machine held a lock or permits, to
 * measure their overlap. Each interval has a weight in units, such as its number of permits.
 * Intervals that only share an endpoint do not overlap.
 */
final class HoldIntervals {

  /** An instant at which units are acquired (positive) or released (negative). */
  private record UnitChange(long nanos, int units) {}

  private final List<UnitChange> changes = new ArrayList<>();
  private int count;

  /**
   * Adds intervals in the format {@code FROM-TO}, where both are {@code System.nanoTime()} values.
   * The given number of units was held during each.
   */
  void add(List<String> intervals, int units) {
    for (String interval : intervals) {
      int dash = interval.indexOf('-');
      changes.add(new UnitChange(Long.parseLong(interval.substring(0, dash)), units));
      changes.add(new UnitChange(Long.parseLong(interval.substring(dash + 1)), -units));
      count++;
    }
  }

  int count() {
    return count;
  }

  /** Returns the highest number of units that were held at the same time. */
  long maxConcurrentUnits() {
    AtomicLong held = new AtomicLong();
    return changes.stream()
        .sorted(Comparator.comparingLong(UnitChange::nanos).thenComparingInt(UnitChange::units))
        .mapToLong(change -> held.addAndGet(change.units()))
        .max()
        .orElse(0);
  }
}
