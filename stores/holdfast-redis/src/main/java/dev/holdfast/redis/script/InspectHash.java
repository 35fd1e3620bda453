package dev.holdfast.redis.script;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Calls {@code inspect-hash-1.lua}. */
public final class InspectHash {

  private static final Script SCRIPT = Script.INSPECT_HASH;

  private InspectHash() {}

  /** A Redisson client's id and thread id, and the time until its lock expires. */
  public record Owner(String client, String thread, Duration remaining) {}

  /** Reads the holder; empty unless the key is a lock that Redisson holds. */
  public static CompletionStage<Optional<Owner>> call(ScriptRunner runner, String key) {
    return runner.run(SCRIPT, new String[] {key}).thenApply(InspectHash::parse);
  }

  static Optional<Owner> parse(String line) {
    if (line.equals("none")) {
      return Optional.empty();
    }
    String[] words = Words.split(SCRIPT, line, 4);
    return Optional.of(
        new Owner(words[2], words[3], Duration.ofMillis(Words.number(SCRIPT, line, words[1]))));
  }
}
