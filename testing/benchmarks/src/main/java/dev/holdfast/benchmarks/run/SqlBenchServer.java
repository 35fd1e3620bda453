package dev.holdfast.benchmarks.run;

import dev.holdfast.jdbc.JdbcLocks;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.init.ScriptUtils;

/** A database that syncs each commit to disk, with the tables of all contestants. */
abstract class SqlBenchServer implements BenchServer {

  /**
   * The timestamps have microsecond precision. With less, PostgreSQL would round the release time
   * up, and ShedLock would treat a free lock as held until its next attempt.
   */
  private static final String SHEDLOCK_TABLE =
      "CREATE TABLE shedlock (name VARCHAR(64) PRIMARY KEY, lock_until TIMESTAMP(6) NOT NULL,"
          + " locked_at TIMESTAMP(6) NOT NULL, locked_by VARCHAR(255) NOT NULL)";

  final JdbcTemplate sql;

  private final DatabaseServer server;
  private final SingleConnectionDataSource connection;
  // Includes processes that have exited, so that the sum never decreases.
  private final Map<Long, Duration> cpuByPid = new HashMap<>();

  SqlBenchServer(DatabaseProgram program, String... options) {
    server = DatabaseServer.startOnDisk(program, options);
    connection = new SingleConnectionDataSource(server.jdbcUrl(), /* suppressClose= */ true);
    sql = new JdbcTemplate(connection);
    String vendor = program == DatabaseProgram.POSTGRESQL ? "postgresql" : "mysql";
    try {
      createTables(connection.getConnection(), vendor);
    } catch (SQLException | RuntimeException e) {
      close();
      throw new IllegalStateException("Cannot create the tables: " + e, e);
    }
  }

  private void createTables(Connection jdbc, String vendor) throws SQLException {
    JdbcLocks.createTables(jdbc);
    sql.execute(SHEDLOCK_TABLE);
    ScriptUtils.executeSqlScript(
        jdbc,
        new ClassPathResource("org/springframework/integration/jdbc/schema-" + vendor + ".sql"));
  }

  @Override
  public final String uri() {
    return server.jdbcUrl();
  }

  @Override
  public final Optional<String> version() {
    ConnectionCallback<String> version =
        jdbc ->
            jdbc.getMetaData().getDatabaseProductName()
                + " "
                + jdbc.getMetaData().getDatabaseProductVersion();
    return Optional.ofNullable(sql.execute(version));
  }

  /** The CPU time of the server's main process and its children. */
  final long cpuMicros(ProcessHandle main) {
    Stream.concat(Stream.of(main), main.children())
        .forEach(process ->
            process.info().totalCpuDuration().ifPresent(cpu -> cpuByPid.put(process.pid(), cpu)));
    return cpuByPid.values().stream().mapToLong(TimeUnit.MICROSECONDS::convert).sum();
  }

  /** Returns the number in the last column of a query's first row. */
  final long queryNumber(String query) {
    return sql.query(query, (row, index) -> row.getLong(row.getMetaData().getColumnCount())).get(0);
  }

  @Override
  public final void close() {
    connection.destroy();
    server.close();
  }
}
