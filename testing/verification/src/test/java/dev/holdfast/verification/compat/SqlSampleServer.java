package dev.holdfast.verification.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.testing.server.AdminTool;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RawDatabase;
import dev.holdfast.testing.server.SharedServers;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.stream.Stream;

/** A new database on a shared server. A row is a statement. */
final class SqlSampleServer implements SampleServer {

  private static final SharedServers SERVERS = SharedServers.untilExit(DatabaseServer::start);

  private final String name = "sample" + UUID.randomUUID().toString().replace("-", "");
  private final DatabaseServer server;
  private final RawDatabase database;

  SqlSampleServer(DatabaseProgram program, Sample sample) {
    server = SERVERS.get(program);
    database = server.raw().createDatabase(name);
    long shift = ChronoUnit.MICROS.between(sample.written(), Instant.now());
    database.execute(
        sample.rows().stream()
            .map(row -> SampleServer.shiftTimes(row.getFirst(), shift))
            .toArray(String[]::new));
    if (sample.rows().toString().contains("holdfast_session")) {
      shiftSessions(shift);
    }
  }

  private void shiftSessions(long micros) {
    database.execute(
        "UPDATE holdfast_session SET expires = expires + ("
            + micros
            + ") WHERE id <> 'floor' AND id NOT LIKE 'primary:%'");
  }

  @Override
  public String address() {
    return database.url();
  }

  @Override
  public List<List<String>> dump() throws IOException, SQLException {
    List<String> statements = new ArrayList<>();
    boolean postgresql = server.program() == DatabaseProgram.POSTGRESQL;
    if (postgresql) {
      String schema = AdminTool.of(server, "pg_dump").run("--schema-only", "--no-owner", name);
      Stream.of(schema.replaceAll("(?m)^(--|\\\\|SET |SELECT ).*", "").strip().split(";\\s*", 0))
          .forEach(sql -> statements.add(sql.replaceAll("\\s+", " ")));
    }
    try (Connection connection = DriverManager.getConnection(address());
        ResultSet tables =
            connection.getMetaData().getTables(name, null, "%", new String[] {"TABLE"});
        Statement statement = connection.createStatement()) {
      while (tables.next()) {
        String table = tables.getString("TABLE_NAME");
        if (!postgresql) {
          try (ResultSet definition = statement.executeQuery("SHOW CREATE TABLE " + table)) {
            definition.next();
            statements.add(definition.getString(2).replaceAll("\\s+", " "));
          }
        }
        try (ResultSet rows = statement.executeQuery("SELECT * FROM " + table + " ORDER BY 1")) {
          while (rows.next()) {
            statements.add("INSERT INTO " + table + " VALUES " + values(rows));
          }
        }
      }
    }
    return statements.stream().map(List::of).toList();
  }

  private static String values(ResultSet row) throws SQLException {
    StringJoiner values = new StringJoiner("', '", "('", "')");
    for (int column = 1; column <= row.getMetaData().getColumnCount(); column++) {
      Object value = row.getObject(column);
      values.add(value instanceof byte[] bytes ? new String(bytes, UTF_8) : value.toString());
    }
    return values.toString();
  }

  @Override
  public void endSessions() {
    shiftSessions(-DOWNTIME.toNanos() / 1_000);
  }

  @Override
  public void close() {
    // The database ends with the shared server.
  }
}
