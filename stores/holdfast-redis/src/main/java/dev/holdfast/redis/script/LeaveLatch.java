package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LatchKeys;
import java.util.concurrent.CompletionStage;

/** Calls {@code leave-latch-2.lua}. */
public final class LeaveLatch {

  private static final Script SCRIPT = Script.LEAVE_LATCH;

  private LeaveLatch() {}

  /** The script's reply. */
  public enum Answer {
    /** The waiter was removed. */
    LEFT,
    /** The waiter was not registered. */
    ABSENT,
    /** The session has ended. */
    GONE,
    /** The call came from an outdated connection. */
    STALE
  }

  /** Removes a latch waiter. */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, LatchKeys keys, Caller caller, String request) {
    return runner
        .run(SCRIPT, keys.forLeaving(), caller.session(), caller.epoch(), request)
        .thenApply(LeaveLatch::parse);
  }

  static Answer parse(String line) {
    return switch (line) {
      case "left" -> Answer.LEFT;
      case "absent" -> Answer.ABSENT;
      case "gone" -> Answer.GONE;
      case "stale" -> Answer.STALE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
