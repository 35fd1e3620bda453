package dev.holdfast.jdbc.commit;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.holdfast.jdbc.state.RowKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The rows that this client tracks, and when each is next read or written. Confined to the {@link
 * Committer}'s thread.
 *
 * <p>A row is active while it has pending calls or requests of this client, or is <i>in doubt</i>:
 * the outcome of its last write is unknown. A few unused rows stay cached, so that their next
 * acquisition needs no read.
 */
final class RowSchedule {

  private static final int IDLE_ROWS_MAX = 256;
  private static final int IDLE_ROW_BYTES_MAX = 8192;
  private static final int ROWS_PER_CYCLE_MAX = 128;

  private static final long CONFLICT_BACKOFF_NANOS = MICROSECONDS.toNanos(250);
  private static final long CONFLICT_BACKOFF_NANOS_MAX = MILLISECONDS.toNanos(16);
  private static final long BLOCKED_BACKOFF_NANOS_MAX = MILLISECONDS.toNanos(200);

  private static final long FIRST_WAITER_POLL_NANOS = MILLISECONDS.toNanos(1);
  private static final long POLL_NANOS_PER_POSITION = MILLISECONDS.toNanos(2);
  private static final long POLL_NANOS_MAX = MILLISECONDS.toNanos(100);

  /**
   * The interval of polls that only guard against a lost notification or resolve a write that is in
   * doubt.
   */
  private static final long FALLBACK_POLL_NANOS = SECONDS.toNanos(1);

  /**
   * Polling slows down with the number of polled rows: the longest interval doubles at this many
   * rows, triples at twice as many, and so on.
   */
  private static final int POLLED_ROWS_PER_INTERVAL = 512;

  private final Map<RowKey, TrackedRow> active = new HashMap<>();
  private final Map<RowKey, TrackedRow> idle = new LinkedHashMap<>();
  private final Set<TrackedRow> ready = new LinkedHashSet<>();
  private final NavigableSet<TrackedRow> scheduled = new TreeSet<>(RowSchedule::byDueTime);

  private static int byDueTime(TrackedRow a, TrackedRow b) {
    return a.dueNanos == b.dueNanos ? a.key.compareTo(b.key) : Long.signum(a.dueNanos - b.dueNanos);
  }

  /** Returns the row if it is active. */
  @Nullable TrackedRow find(RowKey key) {
    return active.get(key);
  }

  TrackedRow track(RowKey key, Supplier<TrackedRow> newRow) {
    return active.computeIfAbsent(
        key, absentKey -> Objects.requireNonNullElseGet(idle.remove(key), newRow));
  }

  /** Returns a copy of the rows that are in use. */
  List<TrackedRow> activeRows() {
    return List.copyOf(active.values());
  }

  boolean hasActiveRows() {
    return !active.isEmpty();
  }

  /** Makes the next use of each row read its state, whatever its version. */
  void forgetCachedRows() {
    idle.values().forEach(row -> row.generation = -1);
    active.values().forEach(row -> row.generation = -1);
  }

  /** Includes a row in the next cycle, unless it is backing off. */
  void makeReady(TrackedRow row) {
    if (row.conflicts == 0) {
      scheduled.remove(row);
      ready.add(row);
    }
  }

  /** Removes and returns the rows of the next cycle, sorted by key to avoid deadlocks. */
  List<TrackedRow> takeDue(long nowNanos) {
    while (!scheduled.isEmpty() && scheduled.first().dueNanos - nowNanos <= 0) {
      ready.add(scheduled.pollFirst());
    }
    List<TrackedRow> due = new ArrayList<>();
    for (Iterator<TrackedRow> rows = ready.iterator();
        rows.hasNext() && due.size() < ROWS_PER_CYCLE_MAX;
        rows.remove()) {
      due.add(rows.next());
    }
    due.sort(Comparator.comparing(row -> row.key));
    return due;
  }

  long nanosUntilDue(long nowNanos) {
    if (!ready.isEmpty()) {
      return 0;
    }
    return scheduled.isEmpty() ? Long.MAX_VALUE : scheduled.first().dueNanos - nowNanos;
  }

  /** Decides when a row is next due, or stops tracking it. */
  void reschedule(TrackedRow row, boolean listening, long nowNanos) {
    scheduled.remove(row);
    ready.remove(row);
    if (row.isIdle()) {
      deactivate(row);
    } else if (!row.calls.isEmpty() && row.turnPauseNanos > 0) {
      schedule(row, nowNanos + row.turnPauseNanos);
    } else if (!row.calls.isEmpty()) {
      // A client that keeps losing the compare-and-set has reserved a short turn to write (see
      // WriteTurns). Retry sooner, so as not to miss it.
      long backoff = backoff(row);
      schedule(row, nowNanos + (row.isStarving(nowNanos) ? backoff / 8 : backoff));
    } else if (row.inDoubt || row.outdated) {
      schedulePoll(row, listening || row.inDoubt ? FALLBACK_POLL_NANOS : POLL_NANOS_MAX, nowNanos);
    } else {
      int position = row.localRequests.firstWaitingPosition(row.committed);
      if (position > 0) {
        schedulePoll(row, pollInterval(row, position, listening, nowNanos), nowNanos);
      }
    }
  }

  /**
   * Moves an unused row to the cache. A row with entries is dropped instead, because other sessions
   * will soon change it, unless this client has just released it. Its next request then knows to
   * queue, and which sessions to read.
   */
  private void deactivate(TrackedRow row) {
    active.remove(row.key);
    boolean useful = row.committed.entries().isEmpty() || !row.sessionExpiries.isEmpty();
    if (useful && row.committed.state().length <= IDLE_ROW_BYTES_MAX) {
      idle.put(row.key, row);
    }
    if (idle.size() > IDLE_ROWS_MAX) {
      idle.remove(idle.keySet().iterator().next());
    }
  }

  /** The first conflict is retried at once, since it usually means that the cache was outdated. */
  private static long backoff(TrackedRow row) {
    if (row.conflicts <= 1) {
      return 0;
    }
    long bound =
        Math.min(
            row.blocked ? BLOCKED_BACKOFF_NANOS_MAX : CONFLICT_BACKOFF_NANOS_MAX,
            CONFLICT_BACKOFF_NANOS << Math.min(row.conflicts - 1, 16));
    return ThreadLocalRandom.current().nextLong(bound);
  }

  /**
   * A waiter polls more often the closer it is to the head of the queue, and the more recently the
   * row has changed.
   */
  private long pollInterval(TrackedRow row, int position, boolean listening, long nowNanos) {
    long scale = 1L + scheduled.size() / POLLED_ROWS_PER_INTERVAL;
    if (listening) {
      return scale * FALLBACK_POLL_NANOS;
    }
    long shortest = position == 1 ? FIRST_WAITER_POLL_NANOS : position * POLL_NANOS_PER_POSITION;
    long wanted = Math.max(shortest, (nowNanos - row.changedNanos) / 4);
    return Math.min(wanted, scale * POLL_NANOS_MAX);
  }

  /**
   * Rounds the due time down to a multiple of a power of two, so that rows with similar intervals
   * are read in the same statement.
   */
  private void schedulePoll(TrackedRow row, long intervalNanos, long nowNanos) {
    schedule(row, (nowNanos + intervalNanos) & -Long.highestOneBit(intervalNanos / 2));
  }

  private void schedule(TrackedRow row, long dueNanos) {
    row.dueNanos = dueNanos;
    scheduled.add(row);
  }
}
