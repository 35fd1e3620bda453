package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import java.util.Locale;
import java.util.concurrent.CompletionStage;

/** Calls {@code change-permits-5.lua}. */
public final class ChangePermits {

  private static final Script SCRIPT = Script.CHANGE_PERMITS;

  private ChangePermits() {}

  /** The kind of change. */
  public enum Action {
    /** Sets the permits, unless they are set. */
    SET,
    /** Adds permits; the number may be negative. */
    ADD,
    /** Deletes the permits. */
    DELETE
  }

  /** The script's reply. */
  public sealed interface Answer {

    /** The change is applied; {@code permits} is the new total. */
    record Changed(int permits) implements Answer {}

    /** The permits were already set. */
    record AlreadySet(int permits) implements Answer {}

    /** The new total would be out of range; {@code permits} is the unchanged total. */
    record OutOfRange(int permits) implements Answer {}

    /** The replies without data. */
    enum Plain implements Answer {
      /** No permits are set. */
      NOT_SET,
      /** It is unknown whether an earlier call applied the change. */
      UNKNOWN,
      /** The change is applied, but handoffs remain; repeat the call. */
      MORE,
      /** The session has ended. */
      GONE,
      /** The call came from an outdated connection. */
      STALE
    }
  }

  /** The age to send for a change that is known to be applied. */
  public static final long ALREADY_APPLIED = -1;

  /**
   * Changes the permits of a semaphore.
   *
   * @param ageMillis the time since the change was first sent; 0 on the first attempt
   */
  public static CompletionStage<Answer> call(
      ScriptRunner runner,
      LockKeys keys,
      Caller caller,
      String change,
      Action action,
      int permits,
      long ageMillis) {
    return runner
        .run(
            SCRIPT,
            keys.forRequests(),
            caller.session(),
            caller.epoch(),
            change,
            action.name().toLowerCase(Locale.ROOT),
            Integer.toString(permits),
            Long.toString(ageMillis))
        .thenApply(ChangePermits::parse);
  }

  static Answer parse(String line) {
    int space = line.indexOf(' ');
    if (space > 0) {
      int permits = Words.units(SCRIPT, line, line.substring(space + 1));
      return switch (line.substring(0, space)) {
        case "changed" -> new Answer.Changed(permits);
        case "already-set" -> new Answer.AlreadySet(permits);
        case "out-of-range" -> new Answer.OutOfRange(permits);
        default -> throw Words.unknown(SCRIPT, line);
      };
    }
    return switch (line) {
      case "not-set" -> Answer.Plain.NOT_SET;
      case "unknown" -> Answer.Plain.UNKNOWN;
      case "more" -> Answer.Plain.MORE;
      case "gone" -> Answer.Plain.GONE;
      case "stale" -> Answer.Plain.STALE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
