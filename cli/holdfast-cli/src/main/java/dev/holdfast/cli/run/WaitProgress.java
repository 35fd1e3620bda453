package dev.holdfast.cli.run;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.cli.report.Notices;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.function.Supplier;

/**
 * Reports the holder and our queue position while waiting: first after two seconds, then at growing
 * intervals. The store is queried on a separate thread, so that a slow store does not delay Ctrl-C.
 *
 * <p>Used by the main thread only.
 */
final class WaitProgress {

  private static final long FIRST_REPORT_NANOS = Duration.ofSeconds(2).toNanos();
  private static final long INTERVAL_MAX_NANOS = Duration.ofMinutes(1).toNanos();

  private final String lock;
  private final Supplier<LockView> lockQuery;
  private final Queue<RunEvent> events;
  private final Notices notices;
  private final long startNanos;
  private long nextNanos;
  private long intervalNanos = FIRST_REPORT_NANOS;

  WaitProgress(
      String lock,
      Supplier<LockView> lockQuery,
      Queue<RunEvent> events,
      Notices notices,
      long nowNanos) {
    this.lock = lock;
    this.lockQuery = lockQuery;
    this.events = events;
    this.notices = notices;
    this.startNanos = nowNanos;
    this.nextNanos = nowNanos + FIRST_REPORT_NANOS;
  }

  long nanosUntilNext(long nowNanos) {
    return Math.max(0, nextNanos - nowNanos);
  }

  /** Starts a query if one is due. Call it whenever the main thread wakes. */
  void tick(long nowNanos) {
    if (nextNanos - nowNanos > 0) {
      return;
    }
    intervalNanos = Math.min(2 * intervalNanos, INTERVAL_MAX_NANOS);
    nextNanos = nowNanos + intervalNanos;
    Thread thread =
        new Thread(() -> events.add(new RunEvent.Inspected(inspect())), "holdfast-inspect");
    thread.setDaemon(true);
    thread.start();
  }

  private Optional<LockView> inspect() {
    try {
      return Optional.of(lockQuery.get());
    } catch (HoldfastException e) {
      return Optional.empty(); // If the store stays unavailable, the acquisition itself fails.
    }
  }

  void report(Optional<LockView> view, long nowNanos) {
    notices.waiting(
        lock,
        Duration.ofNanos(nowNanos - startNanos),
        view,
        view.map(lockView -> queuePosition(lockView.queue())).orElse(OptionalInt.empty()));
  }

  Duration waited(long nowNanos) {
    return Duration.ofNanos(nowNanos - startNanos);
  }

  /**
   * Finds this process's queue position by pid, since a process has only one request per lock name.
   */
  private static OptionalInt queuePosition(List<LockView.Waiter> queue) {
    long pid = ProcessHandle.current().pid();
    for (int i = 0; i < queue.size(); i++) {
      LockView.Party waiterProcess = queue.get(i).party();
      if (waiterProcess.pid() == pid) {
        return OptionalInt.of(i + 1);
      }
    }
    return OptionalInt.empty();
  }
}
