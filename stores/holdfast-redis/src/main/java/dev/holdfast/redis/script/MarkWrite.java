package dev.holdfast.redis.script;

import java.util.concurrent.CompletionStage;

/** Calls {@code mark-write-1.lua}. */
public final class MarkWrite {

  private static final Script SCRIPT = Script.MARK_WRITE;

  private MarkWrite() {}

  /** The script's reply. */
  public enum Answer {
    /** The marker was written. */
    MARKED
  }

  /** Performs a write without a lasting effect, for {@code WAIT} to confirm. */
  public static CompletionStage<Answer> call(ScriptRunner runner, String key) {
    return runner.run(SCRIPT, new String[] {key}).thenApply(MarkWrite::parse);
  }

  static Answer parse(String line) {
    if (!line.equals("marked")) {
      throw Words.unknown(SCRIPT, line);
    }
    return Answer.MARKED;
  }
}
