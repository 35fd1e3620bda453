package dev.holdfast.jdbc.table;

import java.sql.SQLException;
import java.util.List;

/**
 * An SQL condition that fails on PostgreSQL unless the resource table has both unique indexes. A
 * client's connections share it, so that a reconnect needs no lookup. Thread-safe.
 */
public final class PostgresKeys {

  private static final String INSUFFICIENT_PRIVILEGE = "42501";

  // Only constraints: another index keeps its name and id while it is dropped concurrently.
  private static final String KEYS =
      """
      SELECT cardinality(conkey), relname, conindid::int8, conrelid::int8
      FROM pg_constraint JOIN pg_class i ON i.oid = conindid
      WHERE conrelid = to_regclass(?) AND contype IN ('p', 'u') AND cardinality(conkey) <= 2
        AND (SELECT indisvalid FROM pg_index WHERE indexrelid = conindid)
      ORDER BY 1
      """;

  private record Index(int columns, String name, long id, long tableId) {}

  private final String table;

  /** Written by any thread. An outdated condition is slower or fails, but is never wrong. */
  private volatile String condition;

  public PostgresKeys(TableNames names) {
    table = names.resource();
    condition = checkAtEachWrite(table);
  }

  String condition() {
    return condition;
  }

  /** Makes writes independent of the names of the indexes. */
  void forget() {
    condition = checkAtEachWrite(table);
  }

  /** Looks up the indexes, so that later writes need not. */
  void lookUp(Sql sql) throws SQLException {
    try {
      condition = checkWhenPlanned(sql);
    } catch (SQLException error) {
      if (!INSUFFICIENT_PRIVILEGE.equals(error.getSQLState())) {
        throw error;
      }
      forget();
    }
  }

  /** Plain SQL cannot raise an error, so this looks up a table whose name states the problem. */
  private static String checkAtEachWrite(String table) {
    return ("(SELECT CASE WHEN bool_or(indnkeyatts = 1) AND bool_or(indnkeyatts = 2) THEN NULL"
            + " ELSE '%1$s_unique_key' END::regclass IS NULL FROM pg_index"
            + " WHERE indrelid = '%1$s'::regclass AND indisunique AND indisvalid)")
        .formatted(table);
  }

  /**
   * Returns a condition that costs nothing while the present indexes exist.
   *
   * <p>It compares the names of the table and its indexes with their present object ids. The server
   * resolves such names when it parses a statement, and the planner then removes the whole
   * condition. Any DDL on the table makes the server parse a prepared statement again. A name that
   * is missing by then fails the statement, and one with another id leaves the full check in the
   * plan.
   */
  private String checkWhenPlanned(Sql sql) throws SQLException {
    List<Index> indexes =
        sql.query(
            KEYS,
            row ->
                new Index(
                    row.getInt(1),
                    String.valueOf(row.getString(2)),
                    row.getLong(3),
                    row.getLong(4)),
            table);
    // A name that needs quotes is not put into SQL text.
    if (!indexes.stream().map(Index::columns).toList().equals(List.of(1, 2))
        || !indexes.stream().allMatch(index -> index.name.matches("[a-z_][a-z_0-9]*"))) {
      return checkAtEachWrite(table);
    }
    // An index is in the schema of its table. Behind a pooler, the search path can change.
    String schema = table.substring(0, table.indexOf('.') + 1);
    return "CASE WHEN %s AND %s AND %s THEN true ELSE %s END"
        .formatted(
            hasId(table, indexes.get(0).tableId),
            hasId(schema + indexes.get(0).name, indexes.get(0).id),
            hasId(schema + indexes.get(1).name, indexes.get(1).id),
            checkAtEachWrite(table));
  }

  private static String hasId(String name, long id) {
    return "'" + name + "'::regclass = '" + id + "'::regclass";
  }
}
