package dev.holdfast.demo.scenario;

import dev.holdfast.demo.environment.Variant;
import java.util.List;

/**
 * The measurements of one variant of the queue demo.
 *
 * @param variant the measured variant
 * @param commands the number of commands that the server executed while all clients waited
 * @param seconds the length of that period
 * @param handoffMillis the time from each release to the next acquisition, in order
 * @param acquisitions how many waiters acquired the lock
 * @param mutuallyExclusive whether no two holds overlapped
 */
record QueueMeasurement(
    Variant variant,
    long commands,
    double seconds,
    List<Double> handoffMillis,
    int acquisitions,
    boolean mutuallyExclusive) {

  QueueMeasurement {
    handoffMillis = List.copyOf(handoffMillis);
  }

  double commandsPerSecond() {
    return commands / seconds;
  }

  double medianHandoff() {
    List<Double> sorted = handoffMillis.stream().sorted().toList();
    return sorted.isEmpty() ? 0 : sorted.get(sorted.size() / 2);
  }

  double longestHandoff() {
    return handoffMillis.stream().mapToDouble(Double::doubleValue).max().orElse(0);
  }
}
