package dev.holdfast.redis.script;

import dev.holdfast.spi.LatchState;

/** The reply of a latch script. */
public sealed interface LatchReply {

  /** The request is applied. */
  record Applied(LatchState state) implements LatchReply {}

  /** Nothing changed, because the request names another round. */
  record Other(LatchState state) implements LatchReply {}

  /** The replies without data. */
  enum Plain implements LatchReply {
    /** Waiters remain to be notified; repeat the call. */
    MORE,
    /** The round numbers are exhausted. */
    EXHAUSTED,
    /** The session has ended. */
    GONE,
    /** The call came from an outdated connection. */
    STALE
  }

  /** Parses a reply. */
  static LatchReply parse(Script script, String line) {
    if (line.startsWith("applied ")) {
      return new Applied(state(script, line));
    }
    if (line.startsWith("other ")) {
      return new Other(state(script, line));
    }
    return switch (line) {
      case "more" -> Plain.MORE;
      case "exhausted" -> Plain.EXHAUSTED;
      case "gone" -> Plain.GONE;
      case "stale" -> Plain.STALE;
      default -> throw Words.unknown(script, line);
    };
  }

  private static LatchState state(Script script, String line) {
    String[] words = Words.split(script, line, 4);
    return new LatchState(
        Words.number(script, line, words[1]),
        Words.number(script, line, words[2]),
        Words.number(script, line, words[3]));
  }
}
