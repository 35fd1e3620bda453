package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;

/** Calls {@code request-lock-5.lua}. */
public final class RequestLock {

  private static final Script SCRIPT = Script.REQUEST_LOCK;

  private RequestLock() {}

  /** Whether and how a request may be queued. */
  public enum WaitMode {
    /** It is granted at once or refused. */
    ONCE("once"),
    /** It may be queued. */
    WAIT("wait"),
    /** It may be queued, and is never skipped. */
    FAIR("fair");

    private final String word;

    WaitMode(String word) {
      this.word = word;
    }
  }

  /** The number of units requested. */
  public static final class Units {

    /** Exclusive ownership of a lock. */
    public static final Units ALL = new Units("all");

    /** All available permits of a semaphore. */
    public static final Units FREE = new Units("free");

    private final String word;

    private Units(String word) {
      this.word = word;
    }

    /** A positive number of units. */
    public static Units of(int number) {
      return new Units(Integer.toString(number));
    }
  }

  /** The script's reply. */
  public sealed interface Answer {

    /** It holds all units. */
    record Granted(long sequence, boolean othersWait) implements Answer {}

    /** It holds some units. */
    record Shared(long sequence, boolean othersWait, int units) implements Answer {}

    /** The request exceeds the total number of permits. */
    record TooLarge(int permits) implements Answer {}

    /** It waits. */
    record Queued(int place, Duration holderRemaining) implements Answer {}

    /** The replies without data. */
    enum Plain implements Answer {
      /** It may not wait, and left no trace. */
      REFUSED,
      /** No permits are set. */
      NOT_SET,
      /** Cleanup or handoffs remain; repeat the call. */
      MORE,
      /** No sequence is left. */
      EXHAUSTED,
      /** The session has ended. */
      GONE,
      /** The call came from an outdated connection. */
      STALE
    }
  }

  /**
   * Requests units, or polls an earlier request.
   *
   * @param leaseMillis the lease time if granted immediately; 0 for none
   * @param description the human-readable thread name and note
   */
  public static CompletionStage<Answer> call(
      ScriptRunner runner,
      LockKeys keys,
      Caller caller,
      String request,
      Units units,
      long leaseMillis,
      WaitMode waitMode,
      String description) {
    String[] arguments = {
      caller.session(),
      caller.epoch(),
      request,
      description,
      units.word,
      waitMode.word,
      Long.toString(leaseMillis)
    };
    // Trailing defaults are omitted.
    int count = leaseMillis != 0 ? 7 : waitMode != WaitMode.WAIT ? 6 : units != Units.ALL ? 5 : 4;
    return runner
        .run(SCRIPT, keys.forRequests(), Arrays.copyOf(arguments, count))
        .thenApply(RequestLock::parse);
  }

  static Answer parse(String line) {
    if (line.startsWith("granted ")) {
      String[] words = Words.split(SCRIPT, line, 3);
      return new Answer.Granted(
          Words.sequence(SCRIPT, line, words[1]), Words.others(SCRIPT, line, words[2]));
    }
    if (line.startsWith("shared ")) {
      String[] words = Words.split(SCRIPT, line, 4);
      return new Answer.Shared(
          Words.sequence(SCRIPT, line, words[1]),
          Words.others(SCRIPT, line, words[2]),
          Words.units(SCRIPT, line, words[3]));
    }
    if (line.startsWith("too-large ")) {
      String[] words = Words.split(SCRIPT, line, 2);
      return new Answer.TooLarge(Words.units(SCRIPT, line, words[1]));
    }
    if (line.startsWith("queued ")) {
      String[] words = Words.split(SCRIPT, line, 3);
      return new Answer.Queued(
          (int) Math.min(Words.number(SCRIPT, line, words[1]), Integer.MAX_VALUE),
          Duration.ofMillis(Words.number(SCRIPT, line, words[2])));
    }
    return switch (line) {
      case "refused" -> Answer.Plain.REFUSED;
      case "not-set" -> Answer.Plain.NOT_SET;
      case "more" -> Answer.Plain.MORE;
      case "exhausted" -> Answer.Plain.EXHAUSTED;
      case "gone" -> Answer.Plain.GONE;
      case "stale" -> Answer.Plain.STALE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
