package dev.holdfast.redis.script;

import java.util.concurrent.CompletionStage;

/** Calls {@code free-plain-1.lua}. */
public final class FreePlain {

  private static final Script SCRIPT = Script.FREE_PLAIN;

  private FreePlain() {}

  /** The script's reply. */
  public enum Answer {
    /** The key had the value and was deleted. */
    FREED,
    /** Another value is set. */
    OTHER,
    /** The key is missing. */
    NONE
  }

  /** Releases a lock if its key has the given value. */
  public static CompletionStage<Answer> call(ScriptRunner runner, String key, String value) {
    return runner.run(SCRIPT, new String[] {key}, value).thenApply(FreePlain::parse);
  }

  static Answer parse(String line) {
    return switch (line) {
      case "freed" -> Answer.FREED;
      case "other" -> Answer.OTHER;
      case "none" -> Answer.NONE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
