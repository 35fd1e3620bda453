package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Calls {@code rebase-lock-4.lua}. */
public final class RebaseLock {

  private static final Script SCRIPT = Script.REBASE_LOCK;

  private RebaseLock() {}

  /** The script's reply. */
  public sealed interface Answer {

    /** The request is a sharer, now in the caller's session. */
    record Shared(int units) implements Answer {}

    /** The replies without data. */
    enum Plain implements Answer {
      /** The request is the exclusive holder, now in the caller's session. */
      HELD,
      /** The request is a waiter, now in the caller's session. */
      QUEUED,
      /** The store has no record of the request. */
      MISSING,
      /** The session has ended. */
      GONE,
      /** The call came from an outdated connection. */
      STALE
    }
  }

  /**
   * Moves a request of an earlier session of the client to the caller's.
   *
   * @param former the ids of those sessions
   */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, LockKeys keys, Caller caller, String request, List<String> former) {
    return runner
        .run(
            SCRIPT,
            keys.forRebase(),
            caller.session(),
            caller.epoch(),
            request,
            " " + String.join(" ", former) + " ")
        .thenApply(RebaseLock::parse);
  }

  static Answer parse(String line) {
    if (line.startsWith("shared ")) {
      String[] words = Words.split(SCRIPT, line, 2);
      return new Answer.Shared(Words.units(SCRIPT, line, words[1]));
    }
    return switch (line) {
      case "held" -> Answer.Plain.HELD;
      case "queued" -> Answer.Plain.QUEUED;
      case "missing" -> Answer.Plain.MISSING;
      case "gone" -> Answer.Plain.GONE;
      case "stale" -> Answer.Plain.STALE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
