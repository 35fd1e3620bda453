package dev.holdfast.redis.script;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Calls {@code request-locks-1.lua}. */
public final class RequestLocks {

  private static final Script SCRIPT = Script.REQUEST_LOCKS;

  private RequestLocks() {}

  /** How many of the locks to acquire. */
  public enum Goal {
    /** All, or none. */
    ALL("all"),
    /** Those before the first that is not free. */
    SOME("some");

    private final String word;

    Goal(String word) {
      this.word = word;
    }
  }

  /**
   * The request for one of the locks.
   *
   * @param record the key of the lock record
   * @param request the request id
   * @param leaseMillis the lease time; 0 for none
   * @param description the human-readable thread name and note
   */
  public record Part(String record, String request, long leaseMillis, String description) {}

  /** The script's reply. */
  public sealed interface Answer {

    /**
     * Every lock is granted.
     *
     * @param sequences of the grants, in order
     */
    record All(List<Long> sequences) implements Answer {}

    /**
     * One of the locks was not granted.
     *
     * @param place its zero-based index
     * @param held whether it has a live holder; otherwise it must be requested alone
     * @param sequences the sequences of the grants before it, in order
     */
    record Stopped(int place, boolean held, List<Long> sequences) implements Answer {}

    /** The replies without data. */
    enum Plain implements Answer {
      /** No sequence is left. */
      EXHAUSTED,
      /** The session has ended. */
      GONE,
      /** The call came from an outdated connection. */
      STALE
    }
  }

  /**
   * Requests several locks without waiting.
   *
   * @param sessions the key of the session table
   * @param parts the locks in acquisition order
   */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, String sessions, Caller caller, Goal goal, List<Part> parts) {
    List<String> keys = new ArrayList<>(List.of(sessions));
    List<String> arguments = new ArrayList<>(List.of(caller.session(), caller.epoch(), goal.word));
    for (Part part : parts) {
      keys.add(part.record());
      arguments.add(part.request());
      arguments.add(Long.toString(part.leaseMillis()));
      arguments.add(part.description());
    }
    return runner
        .run(SCRIPT, keys.toArray(String[]::new), arguments.toArray(String[]::new))
        .thenApply(RequestLocks::parse);
  }

  static Answer parse(String line) {
    if (line.startsWith("all ")) {
      return new Answer.All(sequences(line, Words.split(SCRIPT, line, 2)[1]));
    }
    if (line.startsWith("held ") || line.startsWith("used ")) {
      String[] words = Words.split(SCRIPT, line, 3);
      int place = (int) Math.min(Words.number(SCRIPT, line, words[1]), Integer.MAX_VALUE) - 1;
      return new Answer.Stopped(place, words[0].equals("held"), sequences(line, words[2]));
    }
    return switch (line) {
      case "exhausted" -> Answer.Plain.EXHAUSTED;
      case "gone" -> Answer.Plain.GONE;
      case "stale" -> Answer.Plain.STALE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }

  private static List<Long> sequences(String line, String words) {
    if (words.equals("-")) {
      return List.of();
    }
    List<Long> sequences = new ArrayList<>();
    for (String word : words.split(",", -1)) {
      sequences.add(Words.sequence(SCRIPT, line, word));
    }
    return sequences;
  }
}
