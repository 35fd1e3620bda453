package dev.holdfast.engine.activity;

import dev.holdfast.LockCycle;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.store.support.Blocking;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Finds cycles and waits for their confirmation. Blocks the calling thread. */
public final class CycleQuery {
  private static final long CONFIRMATION_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private CycleQuery() {}

  /** Whether the reports are known to omit threads or clients. */
  public static boolean isIncomplete(SessionServices client) {
    Map<String, Activity> reports = Activity.read(client);
    return reports.size() >= Activity.READ_MAX
        || reports.values().stream().anyMatch(Activity::truncated);
  }

  /** Returns the cycles that include a lock with a matching name. */
  public static List<LockCycle> run(SessionServices client, Predicate<String> names) {
    client.checkOpen();
    List<Cycle> cycles =
        CycleSearch.find(Activity.read(client), member -> names.test(member.hold().name()));
    long endNanos = client.nanos() + CONFIRMATION_NANOS;
    while (!cycles.isEmpty()) {
      Blocking.await(new CompletableFuture<>(), PAUSE_NANOS, client.context().time());
      client.checkOpen();
      Map<String, Activity> later = Activity.read(client);
      cycles = cycles.stream().filter(cycle -> cycle.persistsIn(later)).toList();
      if (cycles.stream().allMatch(cycle -> cycle.isConfirmedBy(later))
          || client.nanos() - endNanos >= 0
          || Thread.currentThread().isInterrupted()) {
        return cycles.stream().map(cycle -> cycle.describe(later)).toList();
      }
    }
    return List.of();
  }
}
