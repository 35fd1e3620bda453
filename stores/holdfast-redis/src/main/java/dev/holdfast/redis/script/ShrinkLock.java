package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import java.util.concurrent.CompletionStage;

/** Calls {@code shrink-lock-5.lua}. */
public final class ShrinkLock {

  private static final Script SCRIPT = Script.SHRINK_LOCK;

  private ShrinkLock() {}

  /** The script's reply. */
  public enum Answer {
    /** The request holds at most the units to keep. */
    SHRUNK,
    /** It does not hold. */
    NOT_HOLDING,
    /** The units are released, but handoffs remain; repeat the call. */
    MORE,
    /** The session has ended. */
    GONE,
    /** The call came from an outdated connection. */
    STALE
  }

  /** Releases all but {@code kept} of a request's units. */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, LockKeys keys, Caller caller, String request, int kept) {
    return runner
        .run(
            SCRIPT,
            keys.forRequests(),
            caller.session(),
            caller.epoch(),
            request,
            Integer.toString(kept))
        .thenApply(ShrinkLock::parse);
  }

  static Answer parse(String line) {
    return switch (line) {
      case "shrunk" -> Answer.SHRUNK;
      case "not-holding" -> Answer.NOT_HOLDING;
      case "more" -> Answer.MORE;
      case "gone" -> Answer.GONE;
      case "stale" -> Answer.STALE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
