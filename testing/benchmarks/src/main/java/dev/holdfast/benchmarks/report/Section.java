package dev.holdfast.benchmarks.report;

import java.time.Duration;
import java.util.Comparator;

/**
 * The conditions that the ratios of one table share.
 *
 * @param option Holdfast's address option; empty for its defaults
 * @param delay the time added to each round trip
 */
record Section(String option, Duration delay) implements Comparable<Section> {

  /** Defaults come first, and a delay before none, because that is closer to production. */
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
