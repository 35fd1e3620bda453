package dev.holdfast.redis.script;

import java.util.concurrent.CompletionStage;

/** Calls {@code take-plain-2.lua}. */
public final class TakePlain {

  private static final Script SCRIPT = Script.TAKE_PLAIN;

  private TakePlain() {}

  /** The script's reply. */
  public sealed interface Answer {

    /**
     * The lock is held with our value.
     *
     * @param number the node's number of the grant
     */
    record Granted(long number) implements Answer {}

    /**
     * Another owner holds the lock.
     *
     * @param published whether the holder publishes its release
     * @param millisLeft the key's remaining TTL; negative for none
     * @param value a prefix of the holder's value, long enough to distinguish holders
     */
    record Held(boolean published, long millisLeft, String value) implements Answer {}

    /** The replies without data. */
    enum Plain implements Answer {
      /** No number is left. */
      EXHAUSTED
    }
  }

  /** Tries to acquire a lock. */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, String key, String counter, String value, long millis) {
    return runner
        .run(SCRIPT, new String[] {key, counter}, value, Long.toString(millis))
        .thenApply(TakePlain::parse);
  }

  static Answer parse(String line) {
    if (line.equals("exhausted")) {
      return Answer.Plain.EXHAUSTED;
    }
    if (line.startsWith("held ")) {
      String[] words = Words.split(SCRIPT, line, 4);
      boolean published =
          switch (words[1]) {
            case "ours" -> true;
            case "others" -> false;
            default -> throw Words.unknown(SCRIPT, line);
          };
      return new Answer.Held(published, Words.number(SCRIPT, line, words[2]), words[3]);
    }
    if (!line.startsWith("granted ")) {
      throw Words.unknown(SCRIPT, line);
    }
    return new Answer.Granted(Words.sequence(SCRIPT, line, line.substring(8)));
  }
}
