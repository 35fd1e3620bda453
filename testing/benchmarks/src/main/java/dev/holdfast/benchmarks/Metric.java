package dev.holdfast.benchmarks;

import dev.holdfast.benchmarks.measure.Round;
import java.util.Locale;

/** What a benchmark counts per second to compare lock libraries. */
public enum Metric {

  /** Pairs of one acquire and one release. */
  CYCLES,

  /** Changes of the owning process. A process that reacquires the lock does not count. */
  HANDOFFS;

  /** The rate in one round. */
  public double perSecond(Round round) {
    return this == CYCLES ? round.clients().cyclesPerSecond() : round.handoffsPerSecond();
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
