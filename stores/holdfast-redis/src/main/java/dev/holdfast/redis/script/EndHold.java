package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.layout.ViewText;
import java.util.concurrent.CompletionStage;

/** Calls {@code end-hold-6.lua}. */
public final class EndHold {

  private EndHold() {}

  /** Ends the minimum hold of a grant; false if it has none. */
  public static CompletionStage<Boolean> call(ScriptRunner runner, LockKeys keys, long sequence) {
    return runner
        .run(Script.END_HOLD, keys.forInspection(), ViewText.holdId(sequence))
        .thenApply(EndHold::parse);
  }

  static boolean parse(String line) {
    return switch (line) {
      case "ended" -> true;
      case "none" -> false;
      default -> throw Words.unknown(Script.END_HOLD, line);
    };
  }
}
