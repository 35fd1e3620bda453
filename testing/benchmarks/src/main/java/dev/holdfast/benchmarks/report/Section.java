package dev.holdfast.benchmarks.report;

import java.time.Duration;
import java.util.Comparator;

/**
 * A section of the report: one table, and one part of the chart. It groups the results that were
 * measured with the same option and network delay.
 *
 * @param option Holdfast's address option; empty for its defaults
 * @param delay the time added to each round trip
 */
record Section(String option, Duration delay) implements Comparable<Section> {

  /**
   * Defaults come first. Within an option, delayed cases come first, because they are closer to
   * production.
   */
  private static final Comparator<Section> ORDER =
      Comparator.comparing(Section::option)
          .thenComparing(Section::delay, Comparator.reverseOrder());

  String title() {
    return (option.isEmpty() ? "Defaults" : "With " + option)
        + (delay.isZero()
            ? ", no network delay"
            : ", " + Numbers.exactMillis(delay) + " added per round trip");
  }

  @Override
  public int compareTo(Section other) {
    return ORDER.compare(this, other);
  }
}
