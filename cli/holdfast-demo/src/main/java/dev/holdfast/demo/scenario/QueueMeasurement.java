package dev.holdfast.demo.scenario;

import dev.holdfast.demo.environment.Variant;
import java.util.List;

/**
 * What was measured in one half of the queue.
 *
 * @param variant which
 * @param commands that the server has carried out while all were waiting
 * @param seconds how long that was
 * @param handoffMillis from each release to the next entry, in order
 * @param acquisitions how many got in
 * @param exclusive whether each was alone inside
 */
record QueueMeasurement(
    Variant variant,
    long commands,
    double seconds,
    List<Double> handoffMillis,
    int acquisitions,
    boolean exclusive) {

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
