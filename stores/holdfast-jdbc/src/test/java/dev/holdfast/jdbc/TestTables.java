package dev.holdfast.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Schema;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.SqlFunction;
import dev.holdfast.jdbc.table.TableNames;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A pair of lock tables with a unique prefix on a shared server, and direct access to them. */
final class TestTables implements AutoCloseable {

  private static final AtomicInteger COUNT = new AtomicInteger();

  private final TableNames names = new TableNames("t" + COUNT.incrementAndGet());
  private final DatabaseServer server;
  private final Tables tables;

  TestTables(DatabaseServer server) {
    this.server = server;
    try {
      Connection connection = DriverManager.getConnection(server.jdbcUrl());
      tables = new Tables(new Sql(connection), Dialect.of(connection), names);
      new Schema(tables).create();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  TableNames names() {
    return names;
  }

  /** The address of these tables. Append further options with {@code &}. */
  String uri() {
    return server.jdbcUrl() + "&prefix=" + names.prefix();
  }

  /** The address of these tables through a proxy on the given loopback port. */
  String uriThrough(int port) {
    return uri().replace(":" + server.port() + "/", ":" + port + "/");
  }

  synchronized <T> T run(SqlFunction<Tables, T> statements) {
    try {
      return statements.apply(tables);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  Row row(RowKey key) {
    return run(t -> t.reader().read(List.of(key), List.of(), List.of()).row(key));
  }

  /** The rows that have a state. */
  List<Row> usedRows() {
    return run(t ->
        t.sql()
            .query(
                "SELECT name, version, fence, state FROM %s WHERE length(state) > 0"
                    .formatted(names.resource()),
                row ->
                    Row.parse(
                        RowKey.parse(row.getBytes(1)).orElseThrow(),
                        row.getLong(2),
                        row.getLong(3),
                        row.getBytes(4))));
  }

  /** The ids of the unexpired sessions. */
  List<String> sessions() {
    return run(t -> {
      List<String> all =
          t.sql()
              .query(
                  "SELECT id FROM " + names.session(), row -> new String(row.getBytes(1), UTF_8));
      all.removeAll(t.sessions().expired(Integer.MAX_VALUE));
      all.removeIf(id -> !id.contains("-"));
      return all;
    });
  }

  void deleteRow(RowKey key) {
    run(t -> t.sql().update("DELETE FROM " + names.resource() + " WHERE name = ?", key.bytes()));
  }

  /** Locks rows as a fenced transaction does, until the returned connection is closed. */
  Connection lockRows(List<RowKey> keys) {
    String mode = tables.dialect() == Dialect.POSTGRESQL ? "FOR KEY SHARE" : "LOCK IN SHARE MODE";
    String select = "SELECT fence FROM %s WHERE name = ? %s".formatted(names.resource(), mode);
    try {
      Connection connection = DriverManager.getConnection(server.jdbcUrl());
      connection.setAutoCommit(false);
      Sql transaction = new Sql(connection);
      for (RowKey key : keys) {
        if (transaction.query(select, row -> row.getLong(1), key.bytes()).isEmpty()) {
          connection.close();
          throw new IllegalStateException("No row to lock for " + key);
        }
      }
      return connection;
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    try {
      tables.sql().connection().close();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
