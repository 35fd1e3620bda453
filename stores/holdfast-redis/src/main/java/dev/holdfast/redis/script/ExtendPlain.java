package dev.holdfast.redis.script;

import java.util.concurrent.CompletionStage;

/** Calls {@code extend-plain-2.lua}. */
public final class ExtendPlain {

  private static final Script SCRIPT = Script.EXTEND_PLAIN;

  private ExtendPlain() {}

  /** The script's reply. */
  public enum Answer {
    /** The lease is extended. */
    EXTENDED,
    /** The key was missing and has been recreated. */
    RESTORED,
    /** The key is missing and was not recreated. */
    NONE,
    /** Another owner holds the lock on this node. */
    OTHER
  }

  /** Extends a lease; creates a missing key only if {@code restore} is set. */
  public static CompletionStage<Answer> call(
      ScriptRunner runner,
      String key,
      String counter,
      String value,
      long millis,
      long number,
      boolean restore) {
    return runner
        .run(
            SCRIPT,
            new String[] {key, counter},
            value,
            Long.toString(millis),
            Long.toString(number),
            restore ? "1" : "0")
        .thenApply(ExtendPlain::parse);
  }

  static Answer parse(String line) {
    return switch (line) {
      case "extended" -> Answer.EXTENDED;
      case "restored" -> Answer.RESTORED;
      case "none" -> Answer.NONE;
      case "other" -> Answer.OTHER;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
