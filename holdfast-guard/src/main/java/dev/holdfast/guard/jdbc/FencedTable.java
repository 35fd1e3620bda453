package dev.holdfast.guard.jdbc;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.fence.table.GuardTable;
import dev.holdfast.guard.fence.table.TokenColumn;
import dev.holdfast.spi.Token;
import dev.holdfast.sql.ReplayBarrier;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.Trait;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Guards a table whose rows store their highest fencing token in a column. A row is written only if
 * no higher token has written it:
 *
 * <pre>{@code
 * UPDATE report SET body = ?, fence = ? WHERE id = ? AND fence <= ?
 * }</pre>
 *
 * <p>The column must be {@code BIGINT NOT NULL DEFAULT 0}. An equal token is accepted, so one lease
 * can write repeatedly. Each write is one statement, and works with auto-commit or as part of a
 * transaction. At READ COMMITTED and above, the row lock serializes concurrent writers.
 *
 * <p>The column's type is looked up at the first call and whenever the JDBC URL or catalog changes,
 * so keep one instance per database and schema. A token that the column cannot store exactly causes
 * a {@link java.sql.SQLDataException} (SQLState 22003) before anything is written, as does a text
 * column.
 *
 * <p>For read-modify-write, call {@link #check} in the same transaction before reading; otherwise
 * the previous holder could write in between. Also call it for each row before a JDBC batch,
 * because some drivers report no update counts for batches.
 *
 * <p><b>Limit.</b> Deleting a row deletes its fence, so a stale writer can insert it again. If rows
 * are inserted and deleted under the lock, use {@link JdbcGuard}.
 *
 * <p>Immutable and thread-safe, with one connection per thread.
 */
public final class FencedTable {

  private static final int MAX_ATTEMPTS = 3;

  private final String table;
  private final String keyColumn;
  private final String fenceColumn;
  private final TokenColumn tokenColumn;

  private FencedTable(String table, String keyColumn, String fenceColumn) {
    this.table = table;
    this.keyColumn = keyColumn;
    this.fenceColumn = fenceColumn;
    this.tokenColumn = new TokenColumn(table, fenceColumn);
  }

  /**
   * Returns a guard for a table. All three names are embedded in SQL.
   *
   * @param table the table's unquoted name, optionally schema-qualified
   * @param keyColumn a unique key column
   * @param fenceColumn the column that holds the highest token
   * @return the table
   * @throws IllegalArgumentException if any argument is not a valid unquoted name
   */
  public static FencedTable of(String table, String keyColumn, String fenceColumn) {
    return new FencedTable(
        SqlNames.table(table), SqlNames.column(keyColumn), SqlNames.column(fenceColumn));
  }

  /**
   * Writes columns of a row, and its fence, unless a higher token has written the row.
   *
   * @param connection a connection with auto-commit on or off
   * @param key the row's key
   * @param token the fencing token of the writer's lease
   * @param set the SET clause, such as {@code "body = ?, size = size + ?"}; embedded in SQL, so
   *     never build it from user input
   * @param values one value per placeholder, in order; each may be null
   * @return true if the row was written; false if there is no such row
   * @throws StaleTokenException if a higher token has written the row
   * @throws SQLException if a database error occurs, or the write is suppressed, for example by a
   *     trigger
   * @throws IllegalStateException if the key is not unique or the row's fence is null; the caller
   *     must roll back
   * @throws IllegalArgumentException if the token is not positive, or the number of values differs
   *     from the number of placeholders
   */
  public boolean update(
      Connection connection,
      Object key,
      long token,
      String set,
      @Nullable Object @Nullable ... values)
      throws SQLException {
    // Java passes a single null argument as a null array.
    List<@Nullable Object> valueList = Arrays.asList(values == null ? new Object[1] : values);
    Placeholders.check(set, valueList.size());
    // The line break is needed because the clause may end with a comment.
    return write(connection, key, token, set + "\n, ", valueList);
  }

  /**
   * Raises a row's fence and locks the row until the transaction ends. Call it before reading a row
   * that the transaction will write.
   *
   * @param connection a connection with auto-commit off
   * @param key the row's key
   * @param token the fencing token of the lease
   * @return true if the row exists; false if there is none
   * @throws StaleTokenException if a higher token has written the row
   * @throws SQLException if a database error occurs
   * @throws IllegalStateException if auto-commit is on, the key is not unique, or the fence is null
   * @throws IllegalArgumentException if the token is not positive
   */
  public boolean check(Connection connection, Object key, long token) throws SQLException {
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "The fence of "
              + describeRow(key)
              + " was checked outside of a transaction: begin one first");
    }
    return write(connection, key, token, "", List.of());
  }

  /**
   * Deletes a row and its fence, unless a higher token has written the row.
   *
   * @param connection a connection with auto-commit on or off
   * @param key the row's key
   * @param token the fencing token of the lease
   * @return true if the row was deleted; false if there is no such row
   * @throws StaleTokenException if a higher token has written the row
   * @throws SQLException if a database error occurs, or the deletion is suppressed, for example by
   *     a trigger
   * @throws IllegalStateException if the key is not unique or the row's fence is null; the caller
   *     must roll back
   * @throws IllegalArgumentException if the token is not positive
   */
  public boolean delete(Connection connection, Object key, long token) throws SQLException {
    String sql = "DELETE FROM " + table + fencedWhereClause();
    return executeFenced(connection, key, token, sql, List.of(key, token));
  }

  private boolean write(
      Connection connection, Object key, long token, String set, List<@Nullable Object> values)
      throws SQLException {
    String sql = "UPDATE " + table + " SET " + set + fenceColumn + " = ?" + fencedWhereClause();
    List<@Nullable Object> parameters = new ArrayList<>(values);
    parameters.addAll(List.of(token, key, token));
    return executeFenced(connection, key, token, sql, parameters);
  }

  private String fencedWhereClause() {
    return " WHERE " + keyColumn + " = ? AND " + fenceColumn + " <= ?";
  }

  /**
   * Executes a statement whose WHERE clause compares the row's fence column with the token. Returns
   * false if the row does not exist.
   *
   * <p>An update count of zero usually means that the row is missing or its fence is higher. It
   * also occurs if the row was inserted between the statement and the following read, or if MariaDB
   * or MySQL counts only changed rows and the row already has the new values. A retry resolves
   * these two cases.
   */
  private boolean executeFenced(
      Connection connection, Object key, long token, String sql, List<@Nullable Object> parameters)
      throws SQLException {
    Token.requireValid(token);
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      ReplayBarrier barrier =
          connection.getAutoCommit() ? () -> {} : ReplayBarrier.prepare(connection);
      tokenColumn.requireFits(connection, token);
      int rows = execute(connection, sql, parameters);
      barrier.raise();
      if (rows > 1) {
        throw new IllegalStateException(
            describeRow(key) + " matches " + rows + " rows instead of one; roll back");
      }
      if (rows == 1) {
        return true;
      }
      OptionalLong fence = readFence(connection, key);
      if (fence.isEmpty()) {
        return false;
      }
      if (fence.getAsLong() > token) {
        throw new StaleTokenException(describeRow(key), "its fence", token, fence.getAsLong());
      }
      if (attempt > 0
          && fence.getAsLong() == token
          && SqlDialect.require(connection).has(Trait.COUNTS_CHANGED_ROWS)) {
        return true;
      }
    }
    throw new SQLException(
        describeRow(key)
            + " was not written although its fence allows it: a trigger or rule suppressed"
            + " the write, or the row was repeatedly deleted and inserted");
  }

  private static int execute(Connection connection, String sql, List<@Nullable Object> parameters)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < parameters.size(); i++) {
        statement.setObject(i + 1, parameters.get(i));
      }
      return statement.executeUpdate();
    } catch (SQLException e) {
      throw GuardTable.translate(e);
    }
  }

  private OptionalLong readFence(Connection connection, Object key) throws SQLException {
    String sql = "SELECT " + fenceColumn + " FROM " + table + " WHERE " + keyColumn + " = ?";
    String lockingClause = SqlDialect.require(connection).sql.forUpdate();
    try (PreparedStatement statement = connection.prepareStatement(sql + lockingClause)) {
      statement.setFetchSize(0);
      statement.setObject(1, key);
      try (ResultSet rows = statement.executeQuery()) {
        if (!rows.next()) {
          return OptionalLong.empty();
        }
        long fence = rows.getLong(1);
        if (rows.wasNull()) {
          throw new IllegalStateException(
              describeRow(key) + " has no fence: declare the column BIGINT NOT NULL DEFAULT 0");
        }
        return OptionalLong.of(fence);
      }
    } catch (SQLException e) {
      throw GuardTable.translate(e);
    }
  }

  private String describeRow(Object key) {
    return table + " " + keyColumn + " " + key;
  }
}
