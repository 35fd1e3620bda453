package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.ShardKeys;
import java.util.concurrent.CompletionStage;

/** Calls {@code close-session-2.lua}. */
public final class CloseSession {

  private static final Script SCRIPT = Script.CLOSE_SESSION;

  private CloseSession() {}

  /** The script's reply. */
  public enum Answer {
    /** The session was open. */
    CLOSED,
    /** The session had already ended. */
    GONE,
    /** The call came from an outdated connection. */
    STALE
  }

  /** Ends a session. */
  public static CompletionStage<Answer> call(ScriptRunner runner, ShardKeys keys, Caller caller) {
    return call(runner, keys, caller, "");
  }

  /**
   * Closes a session that another session of the same client replaces.
   *
   * @param successor the replacement, which inherits the pending revocations
   */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, ShardKeys keys, Caller caller, String successor) {
    return runner
        .run(SCRIPT, keys.forClosing(), caller.session(), caller.epoch(), successor)
        .thenApply(CloseSession::parse);
  }

  static Answer parse(String line) {
    return switch (line) {
      case "closed" -> Answer.CLOSED;
      case "gone" -> Answer.GONE;
      case "stale" -> Answer.STALE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
