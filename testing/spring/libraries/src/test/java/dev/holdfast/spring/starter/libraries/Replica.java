package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.spring.starter.libraries.Deployment.eventually;
import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.DatabaseServer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;

/** A replicating server that can fall behind. Not thread-safe. */
final class Replica implements AutoCloseable {

  private static final int SERVER_ID = 2;
  private static final Executor AFTER_LAG = CompletableFuture.delayedExecutor(500, MILLISECONDS);

  final DatabaseServer server;
  private final JdbcTemplate admin;
  private final boolean standby;
  private CompletableFuture<Void> resumed = CompletableFuture.completedFuture(null);

  Replica(DatabaseServer primary) {
    standby = primary.program() == POSTGRESQL;
    server =
        standby
            ? primary.startStandby()
            : DatabaseServer.startWithLogins(
                primary.program(),
                "--server-id=" + SERVER_ID,
                "--relay-log=relay",
                "--log-bin=binlog");
    // On MariaDB, the server's own URL would log a CREATE DATABASE for each connection.
    admin =
        Servers.connect(
            primary.program() == MARIADB
                ? "jdbc:mariadb://127.0.0.1:" + server.port() + "/?user=root"
                : server.jdbcUrl());
    if (!standby) {
      String source =
          primary.program() == MARIADB
              ? "MASTER TO MASTER_HOST='127.0.0.1', MASTER_USER='root', MASTER_PORT="
              : "REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_USER='root', SOURCE_PORT=";
      admin.execute("CHANGE " + source + primary.port());
      admin.execute("START REPLICA");
    }
  }

  void setReadOnly(boolean readOnly) {
    if (!standby) {
      admin.execute("SET GLOBAL read_only = " + readOnly);
    }
  }

  /** Applies nothing for a while. */
  void lag() {
    resumed.join();
    admin.execute(standby ? "SELECT pg_wal_replay_pause()" : "STOP REPLICA SQL_THREAD");
    if (standby) {
      eventually()
          .until(
              () -> admin.queryForObject("SELECT pg_get_wal_replay_pause_state()", String.class),
              "paused"::equals);
    }
    String resume = standby ? "SELECT pg_wal_replay_resume()" : "START REPLICA SQL_THREAD";
    resumed = CompletableFuture.runAsync(() -> admin.execute(resume), AFTER_LAG);
  }

  /** Waits until every earlier change has arrived, and fails if replication has stopped. */
  void catchUp(Database database) {
    resumed.join();
    long marker = database.openAccount(0);
    JdbcTemplate copy = Servers.connect(database.url(server));
    eventually()
        .ignoreExceptionsInstanceOf(DataAccessException.class)
        .until(
            () ->
                !error().isEmpty()
                    || !copy.queryForList("SELECT 1 FROM account WHERE id = ?", marker).isEmpty());
    assertThat(error()).as("the replica's error").isEmpty();
  }

  String error() {
    return standby ? "" : (String) admin.queryForMap("SHOW REPLICA STATUS").get("Last_SQL_Error");
  }

  /** The logged changes that originate on this server. */
  List<Map<String, Object>> ownWrites() {
    if (standby) {
      return List.of();
    }
    List<Map<String, Object>> logs = admin.queryForList("SHOW BINARY LOGS");
    Object current = logs.get(logs.size() - 1).get("Log_name");
    return admin.queryForList("SHOW BINLOG EVENTS IN '" + current + "'").stream()
        .filter(event -> ((Number) event.get("Server_id")).intValue() == SERVER_ID)
        .toList();
  }

  @Override
  public void close() {
    try (server) {
      resumed.join();
    }
  }
}
