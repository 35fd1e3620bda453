package dev.holdfast.jdbc.table;

import dev.holdfast.jdbc.state.RowKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Writes rows on PostgreSQL, where one statement inserts and updates, and returns which rows were
 * written.
 *
 * <p>An exclusive grant that keeps the fence column first locks its row with FOR UPDATE. PostgreSQL
 * then treats its update like one of a key: it waits for FOR KEY SHARE, and a later FOR KEY SHARE
 * sees it or fails.
 */
final class PostgresWriter extends RowWriter {

  // Returns positions instead of names. The server commits after it has sent the result, so a
  // result that exceeds the socket's buffer would keep the rows locked while the client is paused.
  // All rows are locked in key order, which avoids deadlocks. Without the redundant ANY, a plan for
  // a tiny table would read all of it.
  private static final String WRITE_MANY =
      """
      WITH w AS (
        SELECT *, CASE WHEN expected = 0 THEN NULL WHEN supersedes = 1 THEN (%4$s FOR UPDATE)
          ELSE (%4$s FOR NO KEY UPDATE) END AS tid
        FROM unnest(?::bytea[], ?::int8[], ?::int8[], ?::int8[], ?::int8[], ?::bytea[], ?::int8[],
          ?::int8[]) WITH ORDINALITY
          AS w (name, expected, version, fence, prefix_length, changed, suffix_start, supersedes, n)
        WHERE %2$s),
      updated AS (
        UPDATE %1$s r SET version = w.version, fence = w.fence, state = %3$s
        FROM w WHERE r.ctid = w.tid AND r.ctid = ANY (ARRAY(SELECT tid FROM w))
          AND r.name IS NOT DISTINCT FROM w.name AND r.version = w.expected RETURNING w.n),
      inserted AS (
        INSERT INTO %1$s (name, version, fence, state)
        SELECT name, version, fence, changed FROM w WHERE expected = 0
        ON CONFLICT (name) DO NOTHING RETURNING name)
      SELECT n FROM updated UNION ALL SELECT n FROM w JOIN inserted USING (name)
      """;

  private static final String UNIQUE_VIOLATION = "23505";

  PostgresWriter(Tables tables) {
    super(tables);
  }

  @Override
  String requireKeys() {
    return keys.condition();
  }

  @Override
  public boolean reportsEachRow() {
    return true;
  }

  /** Finds none, because each write sets a short lock timeout. */
  @Override
  public Set<RowKey> findLocked(List<RowKey> keys) {
    return Set.of();
  }

  @Override
  List<Outcome> execute(List<RowWrite> writes, Condition condition) throws SQLException {
    try {
      if (writes.size() > 1) {
        return writeMany(writes, condition);
      }
      RowWrite write = writes.get(0);
      return write.before().exists() ? update(write, condition) : insertOne(write, condition);
    } catch (SQLException error) {
      // A concurrent insert of the same name can be noticed in the index on (name, fence) first.
      if (!UNIQUE_VIOLATION.equals(error.getSQLState())) {
        throw error;
      }
      return Collections.nCopies(writes.size(), Outcome.CONFLICT);
    }
  }

  private List<Outcome> update(RowWrite write, Condition condition) throws SQLException {
    byte[] name = write.name();
    long version = write.before().version();
    if (!write.supersedesGrants()) {
      String statement =
          text(Form.UPDATE, condition, holds -> updateWhere(isVersion("?", "?") + " AND " + holds));
      return updateOne(write, condition, statement, name, name, name, version);
    }
    String statement = text(Form.LOCK_AND_UPDATE, condition, this::lockAndUpdateSql);
    return updateOne(write, condition, statement, name, version, name, name, name, version);
  }

  private String lockAndUpdateSql(String condition) {
    return updateWhere(
        "name IS NOT DISTINCT FROM ? AND version = ? AND ctid = (SELECT ctid FROM %s WHERE %s AND %s FOR UPDATE)"
            .formatted(names.resource(), isVersion("?", "?"), condition));
  }

  /**
   * The condition for one version of a row. It refers to the name three times. A position is unique
   * only within a partition, and {@code name = …} could make the planner scan the index forwards.
   */
  private String isVersion(String name, String version) {
    return "ctid = (%s) AND name IS NOT DISTINCT FROM %s AND version = %s"
        .formatted(Dialect.newestFirst("ctid", names.resource(), name), name, version);
  }

  private List<Outcome> insertOne(RowWrite write, Condition condition) throws SQLException {
    return outcomeOf(
        sql.update(
            text(Form.INSERT, condition, this::insertSql),
            write.name(),
            write.after().version(),
            write.after().fence(),
            write.changedBytes(),
            parameters(condition)));
  }

  private String insertSql(String condition) {
    return "INSERT INTO %s (name, version, fence, state) SELECT ?, ?, ?, ? WHERE %s ON CONFLICT (name) DO NOTHING"
        .formatted(names.resource(), condition);
  }

  private List<Outcome> writeMany(List<RowWrite> writes, Condition condition) throws SQLException {
    List<Integer> written =
        sql.query(
            text(Form.WRITE_MANY, condition, this::writeManySql),
            row -> row.getInt(1),
            writes.stream().map(RowWrite::name).toArray(byte[][]::new),
            column(writes, write -> write.before().version()),
            column(writes, write -> write.after().version()),
            column(writes, write -> write.after().fence()),
            column(writes, RowWrite::prefixLength),
            writes.stream().map(RowWrite::changedBytes).toArray(byte[][]::new),
            column(writes, RowWrite::suffixStart),
            column(writes, write -> write.supersedesGrants() ? 1 : 0),
            parameters(condition));
    List<Outcome> outcomes = new ArrayList<>(Collections.nCopies(writes.size(), Outcome.CONFLICT));
    written.forEach(position -> outcomes.set(position - 1, Outcome.WRITTEN));
    return outcomes;
  }

  private String writeManySql(String condition) {
    return WRITE_MANY.formatted(
        names.resource(),
        condition,
        dialect.splice("w.prefix_length::int", "w.changed", "w.suffix_start::int"),
        "SELECT ctid FROM " + names.resource() + " WHERE " + isVersion("w.name", "w.expected"));
  }

  private static Long[] column(List<RowWrite> writes, ToLongFunction<RowWrite> value) {
    return writes.stream().map(value::applyAsLong).toArray(Long[]::new);
  }
}
