package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Calls {@code inspect-lock-6.lua}. */
public final class InspectLock {

  private static final Script SCRIPT = Script.INSPECT_LOCK;
  private static final int FIELDS = 4;

  private InspectLock() {}

  /**
   * One page of a lock's holders and waiters.
   *
   * @param more whether another page follows
   * @param capacity the total number of units
   * @param rows the live exclusive holder (first page only), then live sharers, then live waiters
   *     in order
   */
  public record Page(boolean more, int capacity, List<Row> rows) {}

  /**
   * A holder or waiter.
   *
   * @param remaining the time until it expires unless renewed
   * @param text its lock record or waiter entry
   * @param request the request id; empty for the exclusive holder
   * @param description the description of its client; may be empty
   */
  public record Row(Duration remaining, String text, String request, String description) {}

  /**
   * Reads one page.
   *
   * @param skipped the number of sharers and waiters to skip
   */
  public static CompletionStage<Page> call(ScriptRunner runner, LockKeys keys, int skipped) {
    return runner
        .list(SCRIPT, keys.forInspection(), Integer.toString(skipped))
        .thenApply(InspectLock::parse);
  }

  static Page parse(List<String> list) {
    List<Row> rows = rows(SCRIPT, list, 2);
    return new Page(
        switch (list.get(0)) {
          case "more" -> true;
          case "end" -> false;
          default -> throw Words.unknown(SCRIPT, list.toString());
        },
        Words.units(SCRIPT, list.toString(), list.get(1)),
        rows);
  }

  /** Parses the rows that follow the first {@code start} elements of a reply. */
  static List<Row> rows(Script script, List<String> list, int start) {
    if (list.size() < start || (list.size() - start) % FIELDS != 0) {
      throw Words.unknown(script, list.toString());
    }
    List<Row> rows = new ArrayList<>();
    for (int i = start; i < list.size(); i += FIELDS) {
      rows.add(
          new Row(
              Duration.ofMillis(Words.number(script, list.get(i), list.get(i))),
              list.get(i + 1),
              list.get(i + 2),
              list.get(i + 3)));
    }
    return rows;
  }
}
