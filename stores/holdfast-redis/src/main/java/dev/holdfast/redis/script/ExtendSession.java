package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.SessionListener.Known;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Calls {@code extend-session-1.lua}, which renews and attaches. */
public final class ExtendSession {

  private static final Script SCRIPT = Script.EXTEND_SESSION;

  private ExtendSession() {}

  /** The script's reply. */
  public sealed interface Answer {

    /**
     * The session is renewed for its full TTL.
     *
     * @param serverMillis the server time, in Unix milliseconds
     * @param missing the zero-based indexes of the checked requests that no longer hold their locks
     * @param notes the pending revocations
     */
    record Extended(long serverMillis, List<Integer> missing, List<String> notes)
        implements Answer {}

    /** The replies without data. */
    enum Plain implements Answer {
      /** The session has ended. */
      GONE,
      /** The call came from an outdated connection. */
      STALE
    }
  }

  /** Renews a session and attaches it to the caller's connection. */
  public static CompletionStage<Answer> call(ScriptRunner runner, ShardKeys keys, Caller caller) {
    return call(runner, keys, caller, List.of());
  }

  /**
   * Renews a session, attaches it to the caller's connection, and verifies held locks.
   *
   * @param held the requests that the client believes to hold a lock
   */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, ShardKeys keys, Caller caller, List<Known> held) {
    List<String> arguments = new ArrayList<>(List.of(caller.session(), caller.epoch()));
    held.forEach(known -> arguments.add(known.id().value()));
    return runner
        .run(
            SCRIPT,
            keys.forSession(held.stream().map(Known::resource).toList()),
            arguments.toArray(String[]::new))
        .thenApply(ExtendSession::parse);
  }

  static Answer parse(String line) {
    if (line.startsWith("extended ")) {
      List<String> lines = List.of(line.split("\n", -1));
      List<Long> numbers =
          Stream.of(lines.get(0).split(" ", -1))
              .skip(1)
              .map(word -> Words.number(SCRIPT, line, word))
              .toList();
      return new Answer.Extended(
          numbers.get(0),
          numbers.stream().skip(1).map(place -> place.intValue() - 1).toList(),
          lines.subList(1, lines.size()));
    }
    return switch (line) {
      case "gone" -> Answer.Plain.GONE;
      case "stale" -> Answer.Plain.STALE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
