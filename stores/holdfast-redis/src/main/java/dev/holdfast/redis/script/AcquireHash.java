package dev.holdfast.redis.script;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** Calls {@code acquire-hash-1.lua}. */
public final class AcquireHash {

  private static final Script SCRIPT = Script.ACQUIRE_HASH;

  private AcquireHash() {}

  /** The script's reply. */
  public sealed interface Answer {
    /** Another holder has the hash, which expires after {@code remaining} unless renewed. */
    record Busy(Duration remaining) implements Answer {}

    /** The replies without data. */
    enum Plain implements Answer {
      /** The request holds the hash. */
      ACQUIRED,
      /** The key holds other data. */
      NO_LOCK
    }
  }

  /** Acquires the hash for the native grant with that sequence. */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, String key, String field, long sequence, long millis) {
    return runner
        .run(SCRIPT, new String[] {key}, field, Long.toString(sequence), Long.toString(millis))
        .thenApply(AcquireHash::parse);
  }

  static Answer parse(String line) {
    if (line.startsWith("busy ")) {
      return new Answer.Busy(
          Duration.ofMillis(Words.number(SCRIPT, line, Words.split(SCRIPT, line, 2)[1])));
    }
    return switch (line) {
      case "acquired" -> Answer.Plain.ACQUIRED;
      case "no-lock" -> Answer.Plain.NO_LOCK;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
