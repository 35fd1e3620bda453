package dev.holdfast.verification.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.jdbc.JdbcLocks;
import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.server.AdminTool;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

/** Maintenance of a database that has the lock tables beside the application's. */
final class SqlProcedures {
  private static final int ORDERS = 100_000;

  private SqlProcedures() {}

  static void restart(DatabaseProgram program) throws Exception {
    try (DatabaseServer server = start(program);
        Workload load = new Workload(url(server))) {
      load.withOutage(() -> {
        server.shutDown();
        server.restart();
      });
    }
  }

  /** A primary that shuts down in order sends all its commits to a connected standby. */
  static void switchover() throws Exception {
    try (DatabaseServer primary = start(DatabaseProgram.POSTGRESQL);
        DatabaseServer standby = primary.startStandby();
        Workload load =
            new Workload(
                "postgresql://holdfast@127.0.0.1:%d,127.0.0.1:%d/postgres"
                    .formatted(primary.port(), standby.port()))) {
      load.withOutage(() -> {
        primary.shutDown();
        AdminTool.of(standby, "psql").run("--command=SELECT pg_promote()", "postgres");
      });
    }
  }

  /** The tools stop at their first error, which fails the test. */
  static void dumpAndRestore(DatabaseProgram program, String dumpTool, String restoreTool)
      throws Exception {
    Path dump = Files.createTempFile("holdfast-dump-", "");
    String[] dumpOptions =
        switch (restoreTool) {
          case "pg_restore" -> new String[] {"--format=custom", "--file=" + dump, "postgres"};
          case "psql" -> new String[] {"--clean", "--if-exists", "--file=" + dump, "postgres"};
          default -> new String[] {"--single-transaction", "--result-file=" + dump, "holdfast"};
        };
    String[] restoreOptions =
        switch (restoreTool) {
          case "pg_restore" ->
              new String[] {"--clean", "--if-exists", "--exit-on-error", "--dbname=postgres"};
          case "psql" -> new String[] {"--set=ON_ERROR_STOP=1", "postgres"};
          default -> new String[] {"holdfast"};
        };
    try (DatabaseServer server = start(program);
        Connection connection = DriverManager.getConnection(server.jdbcUrl());
        Statement sql = connection.createStatement()) {
      createOrders(sql);
      try (Workload load = new Workload(url(server) + "?ttl=6s&createTables=true")) {
        load.unnoticed(() -> AdminTool.of(server, dumpTool).run(dumpOptions));
        sql.execute("TRUNCATE TABLE orders");
        load.losingData(() -> AdminTool.of(server, restoreTool).runWithInput(dump, restoreOptions));
      }
      try (ResultSet count = sql.executeQuery("SELECT count(*) FROM orders")) {
        assertThat(count.next()).isTrue();
        assertThat(count.getInt(1)).isEqualTo(ORDERS);
      }
      try (LockClient late = LockClient.connect(url(server))) {
        assertThat(late.lock("late").tryAcquire(Duration.ofSeconds(30))).isPresent();
      }
    } finally {
      Files.delete(dump);
    }
  }

  /** PostgreSQL restores these rows after those of the lock tables, and before any key. */
  private static void createOrders(Statement sql) throws SQLException {
    sql.execute("CREATE TABLE orders (id int PRIMARY KEY, note text)");
    sql.execute("INSERT INTO orders VALUES (0, repeat('x', 100))");
    for (int rows = 1; rows < ORDERS; rows *= 2) {
      sql.execute(
          "INSERT INTO orders SELECT id + %d, note FROM orders WHERE id < %d"
              .formatted(rows, ORDERS - rows));
    }
  }

  private static DatabaseServer start(DatabaseProgram program) throws SQLException {
    Prerequisites.assume(program.isAvailable(), program + " is not installed");
    // Without logins, MariaDB lacks the system tables of a real installation.
    DatabaseServer server =
        program == DatabaseProgram.MARIADB
            ? DatabaseServer.startWithLogins(program)
            : DatabaseServer.start(program);
    try (Connection connection = DriverManager.getConnection(server.jdbcUrl())) {
      JdbcLocks.createTables(connection);
      return server;
    } catch (SQLException e) {
      server.close();
      throw e;
    }
  }

  private static String url(DatabaseServer server) {
    return switch (server.program()) {
      case POSTGRESQL -> "postgresql://holdfast@127.0.0.1:" + server.port() + "/postgres";
      case MARIADB -> "mariadb://root@127.0.0.1:" + server.port() + "/holdfast";
      case MYSQL -> "mysql://root@127.0.0.1:" + server.port() + "/holdfast";
    };
  }
}
