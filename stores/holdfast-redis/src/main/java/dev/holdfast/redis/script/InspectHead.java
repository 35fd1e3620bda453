package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Calls {@code inspect-head-6.lua}. */
public final class InspectHead {

  private static final Script SCRIPT = Script.INSPECT_HEAD;
  private static final int COUNTS = 4;

  private InspectHead() {}

  /** The first live holders and waiters, and the counts of those that were not examined. */
  public record Reply(
      int omittedHolders,
      long omittedUnits,
      int omittedWaiters,
      int capacity,
      List<InspectLock.Row> rows) {}

  /** Examines at most {@code listed} sharers and as many waiters. */
  public static CompletionStage<Reply> call(ScriptRunner runner, LockKeys keys, int listed) {
    return runner
        .list(SCRIPT, keys.forInspection(), Integer.toString(listed))
        .thenApply(InspectHead::parse);
  }

  static Reply parse(List<String> list) {
    List<InspectLock.Row> rows = InspectLock.rows(SCRIPT, list, COUNTS);
    String counts = String.join(" ", list.subList(0, COUNTS));
    return new Reply(
        Math.toIntExact(Words.number(SCRIPT, counts, list.get(0))),
        Words.number(SCRIPT, counts, list.get(1)),
        Math.toIntExact(Words.number(SCRIPT, counts, list.get(2))),
        Words.units(SCRIPT, counts, list.get(3)),
        rows);
  }
}
