package dev.holdfast.jdbc.commit;

import dev.holdfast.jdbc.connection.ReconnectingConnection;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.spi.RequestId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/**
 * This client's cached copy of a row, and the pending calls on it. Confined to the {@link
 * Committer}'s thread.
 */
final class TrackedRow {

  private static final int STARVING_CONFLICTS = 2;
  private static final Duration STARVING_TIME = Duration.ofMillis(50);

  // The bounds of the pause per turn ahead.
  private static final long TURN_PAUSE_NANOS_MIN = Duration.ofMillis(1).toNanos();
  private static final long TURN_PAUSE_NANOS_MAX = Duration.ofMillis(20).toNanos();

  /** Every attempt applies its calls anew, which delays the other rows. */
  private static final int BLOCKED_CALLS_PER_ATTEMPT = 64;

  private static final int CALLS_PER_ATTEMPT = 512;

  final RowKey key;
  final LocalRequests localRequests;

  /** In order of submission. */
  final List<PendingCall<?>> calls = new ArrayList<>();

  /** The calls that follow those, and are not attempted yet. Only a locked row gathers any. */
  final Queue<PendingCall<?>> laterCalls = new ArrayDeque<>();

  /** The requests that the calls may have released in an attempt with an unknown outcome. */
  final Set<RequestId> possiblyReleased = new HashSet<>();

  /** The last committed version that was seen. A row is assumed to be absent until it is read. */
  Row committed;

  /**
   * The connection's {@linkplain ReconnectingConnection#generation generation} in which the row was
   * seen.
   */
  int generation;

  /** Whether another client is known to have changed the row since. */
  boolean outdated;

  /**
   * Whether a write with an unknown outcome may still be applied. The next change then writes even
   * if it changes nothing, which makes the delayed statement fail its version check.
   */
  boolean inDoubt;

  /**
   * Whether the last write found the row locked by another transaction, or may have timed out
   * waiting for that row lock.
   */
  boolean blocked;

  /**
   * Whether the previous attempt's update lost the compare-and-set. It would have waited for a row
   * lock, so the next attempt needs no probe.
   */
  boolean foundUnlocked;

  /** Whether a transaction of this client's application may still lock the row. */
  boolean checkedByHolder;

  /** The consecutive attempts that have failed because of other clients. */
  int conflicts;

  /** The pause before the next attempt while other clients have their turns; otherwise 0. */
  long turnPauseNanos;

  // The number of turns ahead when this client began to wait for them, and when that was.
  private int firstTurnsAhead;
  private long firstTurnsNanos;

  /** When this client last saw the row's version change. */
  long changedNanos;

  /** The sessions that were read for a release. Empty after the row's next use. */
  Map<String, Long> sessionExpiries = Map.of();

  /** When to read or retry next. Changed only while the row is not in the schedule. */
  long dueNanos;

  TrackedRow(RowKey key, LocalRequests localRequests, int generation, long nowNanos) {
    this.key = key;
    this.localRequests = localRequests;
    this.generation = generation;
    committed = Row.absent(key);
    changedNanos = nowNanos;
  }

  void add(PendingCall<?> call, long nowNanos) {
    if (laterCalls.isEmpty() && !(blocked && calls.size() >= BLOCKED_CALLS_PER_ATTEMPT)) {
      calls.add(call);
    } else {
      call.startTimeout(nowNanos);
      laterCalls.add(call);
    }
  }

  void admitLaterCalls() {
    int limit = blocked ? BLOCKED_CALLS_PER_ATTEMPT : CALLS_PER_ATTEMPT;
    while (calls.size() < limit && !laterCalls.isEmpty()) {
      calls.add(laterCalls.remove());
    }
  }

  /** Whether the row can be forgotten. */
  boolean isIdle() {
    return calls.isEmpty() && localRequests.isEmpty() && !inDoubt;
  }

  /** Whether the row lacks a release or an extension that this client has already written. */
  boolean needsCleanup() {
    return !outdated && !inDoubt && localRequests.needsRepair(committed);
  }

  /**
   * Whether the calls have lost the compare-and-set to other clients for so long that they should
   * reserve a {@linkplain dev.holdfast.jdbc.state.WriteTurns turn}.
   */
  boolean isStarving(long nowNanos) {
    return conflicts >= STARVING_CONFLICTS
        && !blocked
        && !calls.isEmpty()
        && calls.get(0).hasBeenRetriedFor(STARVING_TIME, nowNanos);
  }

  boolean hasOnlyReleases() {
    return key.hasQueue()
        && calls.stream().allMatch(call -> call.change.mode() == Change.Mode.RELEASE);
  }

  /**
   * Records how many turns precede this client's, and sets the pause before the next read to half
   * of their expected duration. The reads per turn then grow only logarithmically with the queue.
   */
  void awaitTurn(int turnsAhead, long nowNanos) {
    if (turnPauseNanos == 0 || turnsAhead > firstTurnsAhead) {
      firstTurnsAhead = turnsAhead;
      firstTurnsNanos = nowNanos;
    }
    long nanosPerTurn = (nowNanos - firstTurnsNanos) / (firstTurnsAhead - turnsAhead + 1);
    turnPauseNanos =
        turnsAhead
            * Math.min(TURN_PAUSE_NANOS_MAX, Math.max(TURN_PAUSE_NANOS_MIN, nanosPerTurn / 2));
  }

  boolean hasCallThatMayWrite() {
    return calls.stream().anyMatch(call -> call.change.mode() != Change.Mode.READ_ONLY);
  }

  void failCalls(Throwable failure) {
    calls.forEach(call -> call.fail(failure));
    laterCalls.forEach(call -> call.fail(failure));
    laterCalls.clear();
    clearCalls();
  }

  /** Forgets the calls, which have all completed, and the state of their retries. */
  void clearCalls() {
    calls.clear();
    possiblyReleased.clear();
    foundUnlocked = false;
    checkedByHolder = false;
    conflicts = 0;
    turnPauseNanos = 0;
  }
}
