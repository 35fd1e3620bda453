package dev.holdfast.redis.script;

/** The result of sweeping one lock, semaphore or latch. */
public enum SweepReply {
  /** Nothing is left to sweep. */
  REMOVED,
  /** It is still needed. */
  KEPT,
  /** It may have more dead requests than one call removes. */
  MORE;

  static SweepReply parse(Script script, String line) {
    return switch (line) {
      case "removed" -> REMOVED;
      case "kept" -> KEPT;
      case "more" -> MORE;
      default -> throw Words.unknown(script, line);
    };
  }
}
