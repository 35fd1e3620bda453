package dev.holdfast.guard.fence.table;

import dev.holdfast.sql.PruningSql;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.Trait;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Deletes guard rows that have not changed for some time. Used once, on one thread.
 *
 * <p>It walks the guard table to note the new and changed rows, and then walks the {@linkplain
 * NotesTable notes} to delete the rows that still equal an old one. A note stays true whatever
 * happens later, and losing one only postpones a deletion. So pruners need no coordination, and may
 * stop after any statement.
 */
public final class GuardPruner {

  /** A row of either table. {@code selected} is the value of the walk's condition. */
  private record Entry(Object key, long token, long checks, boolean selected) {}

  private interface BatchAction {
    /** Receives the selected rows of one batch, in the order of their keys. Never empty. */
    void accept(List<Entry> entries) throws SQLException;
  }

  private static final int BATCH_ROWS = 1000;

  private final PruningSession session;
  private final PruningSql sql;
  private final boolean binaryKeys;
  private final String guard;
  private final String notes;

  private long deleted;

  private GuardPruner(PruningSession session, SqlDialect dialect, String guard, String notes) {
    this.session = session;
    this.sql = dialect.pruning();
    this.binaryKeys = dialect.has(Trait.BINARY_KEYS);
    this.guard = guard;
    this.notes = notes;
  }

  /** Returns the number of deleted rows. The connection must have no work open. */
  public static long prune(Connection connection, GuardTable table, Duration unchangedFor)
      throws SQLException {
    SqlDialect dialect = SqlDialect.require(connection);
    PruningSession session = new PruningSession(connection, dialect);
    NotesTable notes = new NotesTable(table);
    try (SqlReset unusedAutoCommit = SqlReset.autoCommit(connection, true);
        SqlReset unusedLevel = session.readCommitted()) {
      // A wrong name or database must not get a table of notes.
      session.query("SELECT checks FROM " + table.name + " WHERE 1 = 0", List.of(), row -> true);
      notes.createIfMissing(session, dialect);
      GuardPruner pruner = new GuardPruner(session, dialect, table.name, notes.name);
      // This comes first, so that the deletion does not lock rows that have changed.
      pruner.noteChangedRows();
      pruner.deleteUnchangedRows(unchangedFor);
      return pruner.deleted;
    }
  }

  private void noteChangedRows() throws SQLException {
    // Unlike a join or EXISTS, a scalar subquery is always one lookup for each row.
    String lacksNote =
        ("(SELECT 1 FROM %s s%s WHERE s.resource = t.resource AND s.token = t.token"
                + " AND s.checks = t.checks) IS NULL")
            .formatted(notes, sql.byKey());
    walk(guard, lacksNote, this::note);
  }

  private void note(List<Entry> rows) throws SQLException {
    // Read after the rows and rounded up, so that no row seems older than it is.
    long seenAt = now() + 1;
    List<Object> arguments = new ArrayList<>();
    rows.forEach(row -> Collections.addAll(arguments, row.key, row.token, row.checks, seenAt));
    String values = repeat("(?, ?, ?, ?)", rows.size());
    session.update(sql.upsertNotes().formatted(guard, notes, values), arguments);
  }

  private void deleteUnchangedRows(Duration unchangedFor) throws SQLException {
    // The time is positive, so even the longest duration cannot overflow.
    long cutoff = now() - unchangedFor.getSeconds() - Integer.signum(unchangedFor.getNano());
    walk(notes, "t.seen_at <= " + cutoff, old -> delete(old, cutoff));
  }

  private void delete(List<Entry> oldNotes, long cutoff) throws SQLException {
    List<Object> range = List.of(oldNotes.get(0).key, last(oldNotes).key, cutoff);
    int count = session.update(sql.deleteUnchanged().formatted(guard, notes, isOld("s.")), range);
    deleted += count;

    // A subquery in this DELETE would lock guard rows on InnoDB.
    String deleteNotes = "DELETE FROM " + notes + " WHERE " + isOld("");
    List<Object> arguments = new ArrayList<>(range);
    List<Object> skipped = count < oldNotes.size() ? findSkipped(range) : List.of();
    if (!skipped.isEmpty()) {
      deleteNotes += " AND resource NOT IN (" + repeat("?", skipped.size()) + ")";
      arguments.addAll(skipped);
    }
    session.update(deleteNotes, arguments);
  }

  /** The keys of the old notes whose guard rows still exist. */
  private List<Object> findSkipped(List<Object> range) throws SQLException {
    String query =
        "SELECT s.resource FROM %1$s s%3$s WHERE %4$s"
            + " AND (SELECT 1 FROM %2$s g%3$s WHERE g.resource = s.resource) IS NOT NULL";
    return session.query(query.formatted(notes, guard, sql.byKey(), isOld("s.")), range, this::key);
  }

  /** A condition on notes, whose parameters are the first key, the last key and the cutoff. */
  private String isOld(String prefix) {
    return "%1$sresource >= %2$s AND %1$sresource <= %2$s AND %1$sseen_at <= ?"
        .formatted(prefix, sql.rangeBound());
  }

  /** Reads a table {@code t} without locks, up to the key that is its last one now. */
  private void walk(String table, String condition, BatchAction action) throws SQLException {
    String from = " FROM " + table + " t" + sql.byKey();
    List<Object> end =
        session.query(
            "SELECT t.resource" + from + " ORDER BY t.resource DESC LIMIT 1", List.of(), this::key);
    String select = "SELECT t.resource, t.token, t.checks, " + condition + from + " WHERE ";
    String upToEnd =
        "t.resource <= " + sql.rangeBound() + " ORDER BY t.resource LIMIT " + BATCH_ROWS;
    // An empty key cannot be the first lower bound, because MariaDB may take it for NULL.
    String batch = select + upToEnd;
    List<Object> bounds = end;
    while (!end.isEmpty() && !Thread.currentThread().isInterrupted()) {
      List<Entry> entries = session.query(batch, bounds, this::entry);
      List<Entry> selected = entries.stream().filter(Entry::selected).toList();
      if (!selected.isEmpty()) {
        action.accept(selected);
      }
      if (entries.size() < BATCH_ROWS) {
        return;
      }
      batch = select + "t.resource > " + sql.rangeBound() + " AND " + upToEnd;
      bounds = List.of(last(entries).key, end.get(0));
    }
  }

  private long now() throws SQLException {
    return session.query("SELECT " + sql.epochSeconds(), List.of(), row -> row.getLong(1)).get(0);
  }

  private Entry entry(ResultSet row) throws SQLException {
    return new Entry(key(row), row.getLong(2), row.getLong(3), row.getBoolean(4));
  }

  private Object key(ResultSet row) throws SQLException {
    return binaryKeys ? row.getBytes(1) : row.getString(1);
  }

  private static String repeat(String item, int count) {
    return String.join(", ", Collections.nCopies(count, item));
  }

  private static Entry last(List<Entry> entries) {
    return entries.get(entries.size() - 1);
  }
}
