package dev.holdfast.verification.compat;

import dev.holdfast.verification.compat.ProxiedClient.Outcome;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Judges the outcomes of one program on two versions. The candidate is worse in a measure if the
 * share of clients above some value grows by more than half of all clients. So a few unlucky
 * clients decide nothing, on either side.
 *
 * <p>A client cannot tell a stall from a drop, so it may open one spare connection per server more
 * than the baseline. It must keep a late connection until a new one has answered, which none can
 * during a stall. So there is no allowance for connections abandoned before the stall ends.
 * Connections are not compared with a baseline that saves them by failing.
 *
 * @param spareSockets the sockets that it takes to open one spare connection to each server
 */
record NetworkComparison(List<Outcome> baseline, List<Outcome> candidate, int spareSockets) {

  /** The components of an {@link Outcome}. */
  enum Measure {
    FAILED,
    LOST,
    TIMEOUTS,
    ABANDONED,
    OPENED;

    private long countAbove(long limit, List<Outcome> outcomes) {
      return of(outcomes).filter(value -> value > limit).count();
    }

    private LongStream of(List<Outcome> outcomes) {
      return outcomes.stream()
          .mapToLong(outcome ->
              switch (this) {
                case FAILED -> outcome.failures().size();
                case LOST -> outcome.lost() ? 1 : 0;
                case TIMEOUTS -> outcome.timeouts();
                case ABANDONED -> outcome.abandoned();
                case OPENED -> outcome.opened();
              });
    }
  }

  List<Measure> regressions() {
    boolean succeedsMore = reversed().isWorse(Measure.FAILED) || reversed().isWorse(Measure.LOST);
    return Stream.of(Measure.values())
        .filter(measure -> !succeedsMore || measure.compareTo(Measure.ABANDONED) < 0)
        .filter(this::isWorse)
        .toList();
  }

  private boolean isWorse(Measure measure) {
    long spares = measure == Measure.OPENED ? spareSockets : 0;
    return measure
        .of(baseline)
        .map(limit ->
            measure.countAbove(limit + spares, candidate) - measure.countAbove(limit, baseline))
        .anyMatch(growth -> growth > candidate.size() / 2);
  }

  private NetworkComparison reversed() {
    return new NetworkComparison(candidate, baseline, spareSockets);
  }

  /**
   * Each measure's total on the baseline and on the candidate, the verdict, and the candidate's
   * failures.
   */
  String summary() {
    StringJoiner line = new StringJoiner("  ");
    for (Measure measure : Measure.values()) {
      String name = measure.name().toLowerCase(Locale.ROOT);
      line.add(
          "%s %2d>%-2d".formatted(name, measure.of(baseline).sum(), measure.of(candidate).sum()));
    }
    if (!regressions().isEmpty()) {
      line.add("WORSE " + regressions());
    } else if (!reversed().regressions().isEmpty()) {
      line.add("better " + reversed().regressions());
    }
    candidate.stream()
        .flatMap(outcome -> outcome.failures().stream())
        .distinct()
        .forEach(line::add);
    return line.toString();
  }
}
