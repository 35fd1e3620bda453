package dev.holdfast.benchmarks.report;

import java.util.stream.DoubleStream;

/** The median and range of a figure over the rounds. */
record Spread(double median, double lowest, double highest) {

  static Spread of(DoubleStream figures) {
    double[] sorted = figures.sorted().toArray();
    int last = sorted.length - 1;
    return new Spread((sorted[last / 2] + sorted[sorted.length / 2]) / 2, sorted[0], sorted[last]);
  }

  String text() {
    return "%s (%s to %s)"
        .formatted(Numbers.format(median), Numbers.format(lowest), Numbers.format(highest));
  }
}
