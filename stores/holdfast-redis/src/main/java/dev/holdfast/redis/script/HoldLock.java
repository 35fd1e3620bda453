package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import java.util.concurrent.CompletionStage;

/** Calls {@code hold-lock-6.lua}. */
public final class HoldLock {

  private static final Script SCRIPT = Script.HOLD_LOCK;

  private HoldLock() {}

  /** The script's reply. */
  public enum Answer {
    /** The minimum hold is set or removed. */
    STORED,
    /** The request does not hold the lock. */
    NOT_HOLDING,
    /** The session has ended. */
    GONE,
    /** The call came from an outdated connection. */
    STALE
  }

  /** Sets the minimum hold of a request; 0 removes it. */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, LockKeys keys, Caller caller, String request, long millis) {
    return runner
        .run(
            SCRIPT,
            keys.forInspection(),
            caller.session(),
            caller.epoch(),
            request,
            Long.toString(millis))
        .thenApply(HoldLock::parse);
  }

  static Answer parse(String line) {
    return switch (line) {
      case "stored" -> Answer.STORED;
      case "not-holding" -> Answer.NOT_HOLDING;
      case "gone" -> Answer.GONE;
      case "stale" -> Answer.STALE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
