package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.ShardKeys;
import java.util.concurrent.CompletionStage;

/** Calls {@code open-session-3.lua}. */
public final class OpenSession {

  private static final Script SCRIPT = Script.OPEN_SESSION;

  private OpenSession() {}

  /** The script's reply. */
  public sealed interface Answer {

    /**
     * The session is open.
     *
     * @param serverMillis the server time, in Unix milliseconds
     * @param sweepDue whether the sweep has work
     */
    record Opened(long serverMillis, boolean sweepDue) implements Answer {}

    /** The id was used before. */
    record Exists() implements Answer {}

    /**
     * The prefix holds data of another layout.
     *
     * @param version that layout's version
     */
    record OtherLayout(String version) implements Answer {}
  }

  /**
   * Opens a session under a fresh id.
   *
   * @param seen the highest sequence that the client has seen; 0 for none
   * @param description the human-readable description of the client
   */
  public static CompletionStage<Answer> call(
      ScriptRunner runner,
      ShardKeys keys,
      Caller caller,
      long seen,
      long ttlMillis,
      String description) {
    return runner
        .run(
            SCRIPT,
            keys.forOpening(),
            caller.session(),
            caller.epoch(),
            Long.toString(seen),
            Long.toString(ttlMillis),
            description,
            ShardKeys.LAYOUT_VERSION)
        .thenApply(OpenSession::parse);
  }

  static Answer parse(String line) {
    if (line.equals("exists")) {
      return new Answer.Exists();
    }
    String[] words = Words.split(SCRIPT, line, 2);
    return switch (words[0]) {
      case "opened", "sweep" ->
          new Answer.Opened(Words.number(SCRIPT, line, words[1]), words[0].equals("sweep"));
      case "layout" -> new Answer.OtherLayout(words[1]);
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
