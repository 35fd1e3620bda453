package dev.holdfast.spring.starter.fenced;

import dev.holdfast.spring.starter.fenced.RecordedDatabases.Product;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Draws arbitrary sequences of JDBC calls on one connection. Unlike a {@link Program}, such a
 * sequence need not be correct, so it also reaches the fence's refusals.
 */
final class JdbcCalls {

  interface Action {
    /** Returns what the record shows as the result. */
    @Nullable Object run(Connection connection) throws Exception;
  }

  interface Command {
    void run(Connection connection) throws Exception;
  }

  record Move(String name, Action action) {
    static Move of(String name, Command command) {
      return new Move(
          name,
          connection -> {
            command.run(connection);
            return null;
          });
    }
  }

  private static final String READ = "SELECT balance FROM account WHERE id = 'a'";
  private static final String WRITE = "UPDATE account SET balance = balance + 1 WHERE id = 'a'";

  private final List<Move> usual = List.of(sql(READ), sql(WRITE), sql(WRITE));
  private final List<Move> control = new ArrayList<>();
  private final List<Move> unusual = new ArrayList<>();

  JdbcCalls(Product product) {
    control.addAll(
        List.of(
            Move.of("commit", Connection::commit),
            Move.of("commit", Connection::commit),
            Move.of("rollback", Connection::rollback),
            Move.of("auto-commit on", it -> it.setAutoCommit(true)),
            Move.of("auto-commit off", it -> it.setAutoCommit(false)),
            Move.of("unwrapped commit", it -> driver(it).commit()),
            sql("COMMIT"),
            sql("ROLLBACK")));
    unusual.addAll(
        List.of(
            Move.of("read-only", it -> it.setReadOnly(true)),
            Move.of("read-write", it -> it.setReadOnly(false)),
            Move.of(
                "isolation",
                it -> it.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ)),
            Move.of("catalog", it -> it.setCatalog(it.getCatalog())),
            Move.of("schema", it -> it.setSchema(it.getSchema())),
            Move.of("close", Connection::close),
            Move.of("unwrapped rollback", it -> driver(it).rollback()),
            Move.of("metadata", it -> it.getMetaData().getTables(null, null, "x", null).close()),
            new Move("is auto-commit", Connection::getAutoCommit),
            new Move("unwrapped write", it -> execute(driver(it), WRITE)),
            Move.of("savepoint", JdbcCalls::savepoint),
            new Move("batch", it -> batch(it, WRITE, WRITE)),
            new Move("batch with commit", it -> batch(it, WRITE, "COMMIT", WRITE)),
            new Move("prepared batch", JdbcCalls::preparedBatch),
            Move.of("updatable row", JdbcCalls::updateRow),
            Move.of("open cursor", JdbcCalls::leaveCursorOpen),
            sql("BEGIN"),
            sql("SAVEPOINT own"),
            sql("ROLLBACK TO SAVEPOINT own"),
            sql(READ + " FOR UPDATE"),
            sql("SELECT sign(balance) FROM account WHERE id = 'a'"),
            sql("SELECT missing FROM account"),
            sql("INSERT INTO account VALUES ('a', 0)"),
            sql("UPDATE account SET balance = 1 WHERE id = 'none'"),
            sql("DROP TABLE IF EXISTS missing"),
            sql("CREATE TEMPORARY TABLE IF NOT EXISTS scratch (id INT)"),
            sql("CALL missing()"),
            sql("SET TRANSACTION READ ONLY")));
    List<String> own =
        switch (product) {
          case POSTGRESQL ->
              List.of(
                  "SET LOCAL app.tenant = 2",
                  "SET app.tenant = 2",
                  "SET search_path = public",
                  "SET LOCAL search_path = public",
                  "SELECT set_config('app.tenant', '2', true)",
                  "RESET ALL",
                  "VACUUM heartbeat",
                  "LOCK TABLE heartbeat IN ROW SHARE MODE",
                  "DO 'BEGIN " + WRITE.replace("'", "''") + "; END'",
                  "DO 'BEGIN COMMIT; END'");
          case MARIADB, MYSQL ->
              List.of(
                  "SET @tenant = 2",
                  "SET autocommit = 1",
                  "SET autocommit = 0",
                  "START TRANSACTION",
                  "SELECT SQL_CALC_FOUND_ROWS id FROM account ORDER BY id LIMIT 1",
                  "SELECT FOUND_ROWS() >= 0",
                  "SELECT ROW_COUNT() >= -1",
                  "DO 1",
                  "UNLOCK TABLES");
          case H2 -> List.of("SET @tenant = 2", "SET SCHEMA PUBLIC", "CALL 1");
          case SQLITE -> List.of("PRAGMA foreign_keys", "END");
        };
    own.forEach(it -> unusual.add(sql(it)));
  }

  /** {@code extra} is drawn as often as plain reads and writes, unless it is empty. */
  List<Move> draw(SplittableRandom random, List<Move> extra) {
    List<List<Move>> kinds =
        List.of(usual, usual, control, unusual, extra.isEmpty() ? unusual : extra, usual);
    List<Move> jdbcCalls = new ArrayList<>();
    for (int left = random.nextInt(1, 7); left > 0; left--) {
      List<Move> kind = kinds.get(random.nextInt(kinds.size()));
      jdbcCalls.add(kind.get(random.nextInt(kind.size())));
    }
    return jdbcCalls;
  }

  static Move sql(String sql) {
    return new Move(sql, connection -> execute(connection, sql));
  }

  private static Object execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        return statement.getUpdateCount();
      }
      try (ResultSet rows = statement.getResultSet()) {
        return rows.next() ? rows.getString(1) : "no row";
      }
    }
  }

  /** The connection beneath the fence's proxy and the pool's. */
  private static Connection driver(Connection connection) throws SQLException {
    return connection.unwrap(RecordingDataSource.Unwrapped.class);
  }

  private static void savepoint(Connection connection) throws SQLException {
    Savepoint savepoint = connection.setSavepoint();
    execute(connection, WRITE);
    connection.rollback(savepoint);
  }

  private static int batch(Connection connection, String... statements) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.addBatch(sql);
      }
      return statement.executeBatch().length;
    }
  }

  private static int preparedBatch(Connection connection) throws SQLException {
    try (PreparedStatement statement =
        connection.prepareStatement("UPDATE account SET balance = balance + 16 WHERE id = ?")) {
      for (String row : List.of("a", "b")) {
        statement.setObject(1, row);
        statement.addBatch();
      }
      return statement.executeBatch().length;
    }
  }

  private static void updateRow(Connection connection) throws SQLException {
    try (Statement statement =
            connection.createStatement(ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_UPDATABLE);
        ResultSet row = statement.executeQuery("SELECT id, balance FROM account WHERE id = 'b'")) {
      row.next();
      row.updateInt(2, 256);
      row.updateRow();
    }
  }

  private static void leaveCursorOpen(Connection connection) throws SQLException {
    Statement statement = connection.createStatement();
    statement.setFetchSize(1);
    statement.executeQuery("SELECT id FROM account ORDER BY id").next();
  }
}
