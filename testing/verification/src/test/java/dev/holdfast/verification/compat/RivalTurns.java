package dev.holdfast.verification.compat;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.joining;

import java.util.stream.LongStream;

/** Lines of a SQL row that reserve another client's turn, in which a release can only be marked. */
final class RivalTurns {

  private RivalTurns() {}

  /** A reservation counts for two seconds around its time, so two minutes take a series. */
  static String from(long micros) {
    return LongStream.range(0, 120)
        .mapToObj(second -> "turn=rival at=" + (micros + SECONDS.toMicros(second)))
        .collect(joining(" for=1500000\n", "", " for=1500000\n"));
  }
}
