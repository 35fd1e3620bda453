package dev.holdfast.jdbc.commit;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.holdfast.jdbc.connection.DatabaseFailure;
import dev.holdfast.jdbc.connection.NotificationChannels;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.MutableRow;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.state.WriteTurns;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.RowWrite;
import dev.holdfast.jdbc.table.RowWriter.Condition;
import dev.holdfast.jdbc.table.RowWriter.Outcome;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the edited rows of a {@link GroupCommit} in few statements, and completes their calls.
 * Confined to the {@link Committer}'s thread.
 */
final class GroupWrite {

  /**
   * A write has no effect if it reaches the server more than this long after the clock was read.
   */
  private static final long WRITE_DEADLINE_MICROS = SECONDS.toMicros(5);

  /** A write of more bytes than this gets its own statement, which bounds a statement's size. */
  private static final int GROUPED_WRITE_SIZE_MAX = 4096;

  /**
   * An edited row that must be written.
   *
   * @param unverifiedSession the session that was assumed to be alive; null if the row was read
   */
  private record Attempt(
      TrackedRow tracked, MutableRow edited, RowWrite write, @Nullable String unverifiedSession) {

    boolean insertsAfterRead() {
      return unverifiedSession == null && !write.before().exists();
    }

    /** Whether it makes or confirms a grant with a floor that may be outdated. */
    boolean assumesFloor() {
      return unverifiedSession != null && write.after().entries().stream().anyMatch(Entry::granted);
    }
  }

  private final CommitContext context;
  private final Contention contention;
  private final List<Attempt> attempts = new ArrayList<>();
  private final Map<RowKey, Set<String>> sessionsToNotify = new HashMap<>();

  /** The rows that were read but not written because of other clients, with their edits. */
  private final Map<TrackedRow, MutableRow> lost = new LinkedHashMap<>();

  private long earliestClockReading = Long.MAX_VALUE;

  /** The highest floor that the writes from the cache exceed; empty once the floor was read. */
  private OptionalLong assumedFloor;

  GroupWrite(CommitContext context, Contention contention) {
    this.context = context;
    this.contention = contention;
    assumedFloor = OptionalLong.of(context.clock().belowNextSequence(context.generation()));
  }

  boolean isEmpty() {
    return attempts.isEmpty();
  }

  /**
   * Returns the number of rows that it tried to insert.
   *
   * @param startNanos when the group's attempt began
   */
  long run(long startNanos) throws SQLException {
    long inserts = attempts.stream().filter(attempt -> !attempt.write.before().exists()).count();
    do {
      skipLockedRows();
      writeUntilBlocked();
    } while (!attempts.isEmpty());
    NotificationChannels.notify(context.tables(), sessionsToNotify);
    long attemptNanos = context.time().nanos() - startNanos;
    for (Map.Entry<TrackedRow, MutableRow> row : lost.entrySet()) {
      contention.afterLostAttempt(
          context.tables(), row.getKey(), row.getValue().removedByRelease(), attemptNanos);
    }
    return inserts;
  }

  /**
   * Checks the writes from the cache against the floor that was just read. Their statement then
   * needs no check, with which a rising floor could fail its other rows indefinitely.
   */
  void verifyAssumedFloor() {
    if (context.clock().floor() > assumedFloor.orElseThrow()) {
      attempts.stream()
          .filter(Attempt::assumesFloor)
          .forEach(attempt -> onOutcome(attempt, Outcome.CONFLICT));
      attempts.removeIf(Attempt::assumesFloor);
    }
    assumedFloor = OptionalLong.empty();
  }

  /** Stops at a locked row, because the client that has locked it may have locked the next too. */
  private void writeUntilBlocked() throws SQLException {
    Set<TrackedRow> attempted = new HashSet<>();
    for (List<Attempt> statement : groupIntoStatements()) {
      write(statement);
      statement.forEach(attempt -> attempted.add(attempt.tracked));
      if (statement.get(0).tracked.blocked) {
        break;
      }
    }
    attempts.removeIf(attempt -> attempted.contains(attempt.tracked));
  }

  /**
   * Gives up the attempts on rows that are locked, so that no write waits for them. Rows that await
   * a turn are probed too, because their marks and reservations are writes.
   */
  private void skipLockedRows() throws SQLException {
    if (lost.isEmpty() && context.tables().dialect() == Dialect.POSTGRESQL) {
      // Its writes hardly wait for a row lock, so there is nothing to probe.
      return;
    }
    List<TrackedRow> probed =
        Stream.concat(attempts.stream().map(Attempt::tracked), lost.keySet().stream())
            .filter(row -> contention.mayBeLocked(row, hasOtherSessions(row)))
            .toList();
    Set<RowKey> locked =
        context.tables().writer().findLocked(probed.stream().map(row -> row.key).toList());
    for (TrackedRow row : probed) {
      if (locked.contains(row.key) && row.blocked) {
        contention.onLongRowLock();
      }
    }
    for (TrackedRow row : lost.keySet()) {
      row.blocked = locked.contains(row.key);
      row.foundUnlocked = false;
    }
    for (Attempt attempt : attempts) {
      if (locked.contains(attempt.tracked.key)) {
        onOutcome(attempt, Outcome.BLOCKED);
      }
    }
    attempts.removeIf(attempt -> locked.contains(attempt.tracked.key));
  }

  private boolean hasOtherSessions(TrackedRow row) {
    return row.committed.entries().stream()
        .anyMatch(e -> !context.sessions().containsKey(e.session()));
  }

  /** Prepares a write, unless it is another client's turn. */
  void add(TrackedRow row, MutableRow edited, long now, @Nullable String unverifiedSession) {
    List<String> turns = WriteTurns.queue(row.committed, now);
    if (!turns.isEmpty() && !turns.get(0).equals(context.clientId())) {
      row.outdated = true;
      row.conflicts++;
      row.awaitTurn(
          turns.contains(context.clientId()) ? turns.indexOf(context.clientId()) : turns.size(),
          context.time().nanos());
      lost.put(row, edited);
      return;
    }
    row.turnPauseNanos = 0;
    WriteTurns.endTurn(edited, context.clientId());
    attempts.add(
        new Attempt(row, edited, new RowWrite(row.committed, edited.toRow()), unverifiedSession));
    earliestClockReading = Math.min(earliestClockReading, now);
  }

  /**
   * Groups the writes into statements. Those that may wait for a row lock come last, so that they
   * do not delay the others.
   */
  private List<List<Attempt>> groupIntoStatements() {
    boolean reportsEachRow = context.tables().writer().reportsEachRow();
    List<Attempt> updates = new ArrayList<>();
    List<Attempt> inserts = reportsEachRow ? updates : new ArrayList<>();
    List<List<Attempt>> statements = new ArrayList<>();
    attempts.sort(Comparator.comparing(attempt -> attempt.tracked.key));
    for (Attempt attempt : attempts) {
      Row before = attempt.write.before();
      if (attempt.tracked.blocked
          || attempt.write.size() > GROUPED_WRITE_SIZE_MAX
          || (!reportsEachRow && hasOtherSessions(attempt.tracked))) {
        statements.add(List.of(attempt));
      } else {
        (before.exists() ? updates : inserts).add(attempt);
      }
    }
    statements.addAll(0, reportsEachRow ? List.of(updates) : List.of(updates, inserts));
    statements.removeIf(List::isEmpty);
    return statements;
  }

  private void write(List<Attempt> statement) throws SQLException {
    String unverifiedSession = null;
    boolean blocked = statement.get(0).tracked.blocked;
    for (Attempt attempt : statement) {
      unverifiedSession =
          attempt.unverifiedSession == null ? unverifiedSession : attempt.unverifiedSession;
      attempt.tracked.localRequests.beforeWrite(attempt.edited, attempt.write.after());
    }
    Condition condition =
        new Condition(
            earliestClockReading + WRITE_DEADLINE_MICROS,
            unverifiedSession,
            blocked,
            statement.stream().anyMatch(Attempt::assumesFloor)
                ? assumedFloor
                : OptionalLong.empty(),
            context.primary().server());
    List<Outcome> outcomes;
    try {
      outcomes =
          context
              .tables()
              .writer()
              .write(statement.stream().map(Attempt::write).toList(), condition);
    } catch (SQLException | RuntimeException | Error unknown) {
      boolean closed =
          unknown instanceof SQLException error && DatabaseFailure.isClosedConnection(error);
      for (Attempt attempt : statement) {
        attempt.tracked.inDoubt = true;
        attempt.tracked.blocked = true;
        // Idempotent calls are retried on a new connection. A release fails instead, and its caller
        // retries it: the caller must know that the first attempt may have removed the request.
        if (closed
            && !(attempt.edited.isIdempotent() && attempt.edited.releasedRequests().isEmpty())) {
          attempt.tracked.failCalls(
              DatabaseFailure.unavailable("the connection was closed during a write"));
        }
      }
      throw unknown;
    }
    if (outcomes.contains(Outcome.BLOCKED)) {
      contention.onLongRowLock();
    }
    for (int i = 0; i < statement.size(); i++) {
      Attempt attempt = statement.get(i);
      // An insert does not wait for the shared lock of a fenced transaction.
      attempt.tracked.foundUnlocked =
          outcomes.get(i) == Outcome.CONFLICT && attempt.write.before().exists();
      onOutcome(attempt, outcomes.get(i));
    }
    if (!outcomes.contains(Outcome.WRITTEN)
        && !outcomes.contains(Outcome.BLOCKED)
        && statement.stream().anyMatch(Attempt::insertsAfterRead)) {
      context.tables().writer().onInsertRejected();
    }
  }

  private void onOutcome(Attempt attempt, Outcome outcome) {
    TrackedRow row = attempt.tracked;
    row.blocked = outcome == Outcome.BLOCKED;
    switch (outcome) {
      case WRITTEN -> {
        row.inDoubt = false;
        row.localRequests.recordResults(attempt.edited);
        context.onCommitted(row, attempt.write.after(), attempt.edited.now());
        finish(row, attempt.edited);
      }
      case CONFLICT, BLOCKED -> {
        row.outdated = true;
        row.conflicts++;
        // A write from the cache usually fails only because the cache was outdated.
        if (attempt.unverifiedSession == null) {
          lost.put(row, attempt.edited);
        }
      }
      case UNKNOWN -> {
        row.inDoubt = true;
        if (attempt.edited.isIdempotent()) {
          row.outdated = true;
          row.conflicts++;
          row.possiblyReleased.addAll(attempt.edited.releasedRequests());
        } else {
          row.failCalls(DatabaseFailure.unavailable("the outcome of a write is unknown"));
        }
      }
    }
  }

  /** Completes the calls of a row that was written, or needs no write. */
  void finish(TrackedRow row, MutableRow edited) {
    Set<String> others =
        new HashSet<>(row.hasCallThatMayWrite() ? edited.sessionsToNotify() : Set.of());
    if (row.key.isResource()) {
      // Local sessions have already received their lock events. They still need a notification for
      // a revocation row, because revocations are delivered only by reading it.
      others.removeAll(context.sessions().keySet());
    }
    sessionsToNotify.put(row.key, others);
    row.calls.forEach(PendingCall::complete);
    row.clearCalls();
  }
}
