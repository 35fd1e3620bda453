package dev.holdfast.verification.process;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The hold intervals that processes on one machine have reported. Intervals that only share an
 * endpoint do not overlap.
 */
final class HoldIntervals {

  /** An instant at which units are acquired (positive) or released (negative). */
  private record Edge(long nanos, int units) {}

  private final List<Edge> edges = new ArrayList<>();
  private int count;

  /** Adds intervals in the format {@code FROM-TO}, each of which held the given number of units. */
  void add(List<String> intervals, int units) {
    for (String interval : intervals) {
      int dash = interval.indexOf('-');
      edges.add(new Edge(Long.parseLong(interval.substring(0, dash)), units));
      edges.add(new Edge(Long.parseLong(interval.substring(dash + 1)), -units));
      count++;
    }
  }

  int count() {
    return count;
  }

  /** Returns the highest number of units that were held at the same time. */
  long maxConcurrentUnits() {
    AtomicLong held = new AtomicLong();
    return edges.stream()
        .sorted(Comparator.comparingLong(Edge::nanos).thenComparingInt(Edge::units))
        .mapToLong(edge -> held.addAndGet(edge.units()))
        .max()
        .orElse(0);
  }
}
