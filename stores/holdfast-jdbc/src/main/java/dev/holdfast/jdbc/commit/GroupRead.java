package dev.holdfast.jdbc.commit;

import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.RefusedChangeException;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.table.RowReader;
import dev.holdfast.jdbc.table.SessionTable;
import dev.holdfast.jdbc.table.Snapshot;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Reads the rows of a {@link GroupCommit} and their sessions, and deletes the expired sessions.
 * Confined to the {@link Committer}'s thread.
 */
final class GroupRead {

  private static final int PREFETCHED_SESSIONS_MAX = 256;

  /** {@code now} is the server's clock, and an absent session has the expiry 0. */
  record Result(List<TrackedRow> rowsWithCalls, Map<String, Long> sessionExpiries, long now) {}

  /** Another server has answered, which may be a promoted standby. Nothing has been written. */
  static final class UncheckedServerException extends SQLException {
    private static final long serialVersionUID = 1L;

    UncheckedServerException() {
      super("its statements reach different servers", "08000");
    }
  }

  private final CommitContext context;

  GroupRead(CommitContext context) {
    this.context = context;
  }

  /** With {@code needsFloor}, reads the floor even if none of these rows may be written. */
  Result run(List<TrackedRow> rows, boolean needsFloor) throws SQLException {
    Snapshot snapshot =
        context
            .tables()
            .reader()
            .read(
                rows.stream().map(row -> row.key).toList(),
                rows.stream().map(row -> cached(row).version()).toList(),
                sessionsToPrefetch(rows, needsFloor));
    // A user that only reads may not be allowed to begin a pause, and needs none.
    if (snapshot.server() != context.primary().server()
        && (!context.sessions().isEmpty()
            || rows.stream().anyMatch(TrackedRow::hasCallThatMayWrite))) {
      throw new UncheckedServerException();
    }
    long now = snapshot.clock();
    context.clock().onReading(now, context.generation());
    Map<String, Long> expiries = snapshot.sessionExpiries();
    endAbsentSessions(expiries);
    List<TrackedRow> withCalls = new ArrayList<>();
    for (TrackedRow row : rows) {
      if (updateFromSnapshot(row, snapshot) && !row.calls.isEmpty()) {
        withCalls.add(row);
      }
    }
    context
        .tables()
        .reader()
        .addSessions(withCalls.stream().map(row -> row.committed).toList(), expiries);
    reapExpiredSessions(withCalls, expiries, now);
    context.clock().onFloor(SessionTable.floorIn(expiries));
    return new Result(withCalls, expiries, now);
  }

  /**
   * Returns the cached row if it was read on the current connection. After a failover, the same
   * version number may refer to different content.
   */
  private Row cached(TrackedRow row) {
    return row.generation == context.generation() ? row.committed : Row.absent(row.key);
  }

  /**
   * The sessions to read in the same statement as the rows: this client's, those of the calls, and
   * some that the rows referred to when they were last read. The floor is read with them if a row
   * may be written.
   */
  private Set<String> sessionsToPrefetch(List<TrackedRow> rows, boolean needsFloor) {
    Set<String> ids = new HashSet<>(context.sessions().keySet());
    if (rows.stream().anyMatch(TrackedRow::hasCallThatMayWrite) || needsFloor) {
      ids.add(SessionTable.FLOOR_ID);
    }
    for (TrackedRow row : rows) {
      for (PendingCall<?> call : row.calls) {
        Optional.ofNullable(call.change.session()).ifPresent(ids::add);
      }
      for (Entry entry : row.calls.isEmpty() ? List.<Entry>of() : row.committed.entries()) {
        if (ids.size() < PREFETCHED_SESSIONS_MAX) {
          ids.add(entry.session());
        }
      }
    }
    return ids;
  }

  /**
   * Ends the local sessions that are no longer in the session table. Must run before lock events
   * are delivered, so that an ended session receives none.
   */
  private void endAbsentSessions(Map<String, Long> expiries) {
    for (LocalSession session : context.sessions().values()) {
      if (Objects.equals(expiries.get(session.id()), 0L)) {
        session.events().onGone();
      }
    }
  }

  /** Updates a tracked row from a read; returns false if its format is unknown. */
  private boolean updateFromSnapshot(TrackedRow row, Snapshot snapshot) {
    row.sessionExpiries = Map.of();
    try {
      context.onCommitted(row, snapshot.row(row.key, cached(row)), snapshot.clock());
      return true;
    } catch (RefusedChangeException unreadable) {
      row.failCalls(unreadable);
      return false;
    }
  }

  private void reapExpiredSessions(List<TrackedRow> rows, Map<String, Long> expiries, long now)
      throws SQLException {
    List<String> expired =
        expiries.entrySet().stream()
            .filter(session -> session.getValue() != 0 && session.getValue() <= now)
            .map(Map.Entry::getKey)
            .filter(id -> !id.equals(SessionTable.FLOOR_ID))
            .limit(RowReader.PAGE_SIZE)
            .toList();
    if (!expired.isEmpty() && rows.stream().anyMatch(TrackedRow::hasCallThatMayWrite)) {
      context.tables().sessions().reap(expired);
      List<String> reread = new ArrayList<>(expired);
      reread.add(SessionTable.FLOOR_ID);
      expiries.putAll(
          context.tables().reader().read(List.of(), List.of(), reread).sessionExpiries());
      endAbsentSessions(expiries);
    }
  }
}
