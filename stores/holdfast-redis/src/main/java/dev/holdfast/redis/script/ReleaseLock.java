package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import java.util.concurrent.CompletionStage;

/** Calls {@code release-lock-5.lua}. */
public final class ReleaseLock {

  private static final Script SCRIPT = Script.RELEASE_LOCK;

  private ReleaseLock() {}

  /** The script's reply. */
  public sealed interface Answer {

    /**
     * The request no longer holds or waits.
     *
     * @param found whether it did before
     * @param after the resulting state of the lock
     */
    record Done(boolean found, After after) implements Answer {}

    /** The replies without data. */
    enum Plain implements Answer {
      /** The session has ended. */
      GONE,
      /** The call came from an outdated connection. */
      STALE
    }
  }

  /** The state of the lock after a release. */
  public enum After {
    /** The lock is free. */
    FREE,
    /** Another request holds it. */
    HELD,
    /** Cleanup or handoffs remain; repeat the call. */
    MORE
  }

  /** Releases or cancels a request. */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, LockKeys keys, Caller caller, String request) {
    return runner
        .run(SCRIPT, keys.forRequests(), caller.session(), caller.epoch(), request)
        .thenApply(ReleaseLock::parse);
  }

  static Answer parse(String line) {
    return switch (line) {
      case "released free" -> new Answer.Done(true, After.FREE);
      case "released held" -> new Answer.Done(true, After.HELD);
      case "released more" -> new Answer.Done(true, After.MORE);
      case "not-holding free" -> new Answer.Done(false, After.FREE);
      case "not-holding held" -> new Answer.Done(false, After.HELD);
      case "not-holding more" -> new Answer.Done(false, After.MORE);
      case "gone" -> Answer.Plain.GONE;
      case "stale" -> Answer.Plain.STALE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
