package dev.holdfast.spring.starter.setups;

import static dev.holdfast.spring.starter.setups.Deployment.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.starter.setups.Topology.Replica;
import dev.holdfast.spring.starter.setups.Topology.Router;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** A new database for one setup, as seen through plain connections that no application uses. */
final class Database implements AutoCloseable {

  private static final Duration LAG = Duration.ofMillis(500);
  private static final AtomicLong IDS = new AtomicLong();

  final JdbcTemplate primary;
  private final JdbcTemplate replica;
  private final Topology topology;
  private final String name = "bank" + IDS.incrementAndGet();
  private final String table;
  private final int primaryPort;
  private final int replicaPort;
  private final Resources resources = new Resources();
  private CompletableFuture<Boolean> lagEnd = CompletableFuture.completedFuture(true);
  private CompletableFuture<Void> replayResumed = CompletableFuture.completedFuture(null);

  Database(Servers servers, Setup setup) {
    topology = setup.topology();
    table = setup.access().table();
    DatabaseServer server = servers.primary(topology.program);
    primaryPort = server.port();
    Servers.admin(server).execute("CREATE DATABASE " + name);
    primary = connect(primaryPort);
    if (!isPostgresql()) {
      primary.execute("GRANT ALL ON %s.* TO %s".formatted(name, Servers.USER));
    }
    if (setup.access() == Access.JPA_TENANTS) {
      primary.execute("CREATE SCHEMA " + Tenants.SCHEMA);
    }
    primary.execute("CREATE TABLE " + table + " (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
    if (topology.replica == Replica.NONE) {
      replicaPort = 0;
      replica = null;
      return;
    }
    DatabaseServer replicaServer = servers.replica(topology.program);
    replicaPort = replicaServer.port();
    JdbcTemplate admin = Servers.admin(replicaServer);
    String exists =
        isPostgresql()
            ? "SELECT 1 FROM pg_database WHERE datname = ?"
            : "SELECT 1 FROM information_schema.schemata WHERE schema_name = ?";
    eventually().until(() -> !admin.queryForList(exists, name).isEmpty());
    replica = connect(replicaPort);
    if (!isPostgresql()) {
      replica.execute("SET GLOBAL read_only = " + (topology.replica != Replica.LAGGING_WRITABLE));
    }
  }

  private JdbcTemplate connect(int port) {
    return new JdbcTemplate(
        resources.add(new SingleConnectionDataSource(url("", address(port), "root"), true)));
  }

  boolean isPostgresql() {
    return topology.program == DatabaseProgram.POSTGRESQL;
  }

  /** The application's URL, given the port that leads to the primary or its router. */
  String applicationUrl(int port) {
    if (topology.router == Router.DRIVER) {
      return url("replication:", address(port) + "," + address(replicaPort), Servers.USER);
    }
    // This version of PgBouncer does not support named statements.
    return url(port) + (topology.router == Router.PGBOUNCER ? "&prepareThreshold=0" : "");
  }

  String primaryUrl() {
    return url(primaryPort);
  }

  private String url(int port) {
    return url("", address(port), Servers.USER);
  }

  private String url(String mode, String hosts, String user) {
    return "jdbc:%s:%s//%s/%s?user=%s%s"
        .formatted(
            topology.program.name().toLowerCase(Locale.ROOT),
            mode,
            hosts,
            name,
            isPostgresql() ? "holdfast" : user,
            topology.program == DatabaseProgram.MYSQL ? "&sslMode=DISABLED" : "");
  }

  private static String address(int port) {
    return "127.0.0.1:" + port;
  }

  /** Opens an empty account, and waits until the replica shows it and every earlier change. */
  long openAccount() {
    long id = IDS.incrementAndGet();
    primary.update("INSERT INTO " + table + " VALUES (?, 0)", id);
    if (replica != null) {
      eventually()
          .ignoreException(BadSqlGrammarException.class)
          .until(() -> !replica.queryForList("SELECT 1 FROM account WHERE id = " + id).isEmpty());
    }
    return id;
  }

  long balance(long id) {
    return primary.queryForObject("SELECT balance FROM " + table + " WHERE id = ?", Long.class, id);
  }

  /** Makes the replica of a lagging topology apply nothing for {@link #LAG}. */
  synchronized void beginLag() {
    if (topology.replica == Replica.NONE || topology.replica == Replica.STREAMING) {
      return;
    }
    endLag();
    if (isPostgresql()) {
      replica.execute("SELECT pg_wal_replay_pause()");
      eventually()
          .until(
              () -> replica.queryForObject("SELECT pg_get_wal_replay_pause_state()", String.class),
              "paused"::equals);
    } else {
      replica.execute("STOP REPLICA SQL_THREAD");
    }
    String resume = isPostgresql() ? "SELECT pg_wal_replay_resume()" : "START REPLICA SQL_THREAD";
    lagEnd =
        new CompletableFuture<Boolean>()
            .completeOnTimeout(true, LAG.toMillis(), TimeUnit.MILLISECONDS);
    replayResumed = lagEnd.thenRun(() -> replica.execute(resume));
  }

  synchronized void endLag() {
    lagEnd.complete(true);
    replayResumed.join();
  }

  /** Ends a session of the SQL store as its expiry would, without notice to its client. */
  void endSession(String id) {
    Object key = id.getBytes(StandardCharsets.UTF_8);
    assertThat(primary.update("DELETE FROM holdfast_session WHERE id = ?", key)).isOne();
  }

  /** Whether a statement on the primary waits for a row. */
  boolean hasRowWaiter() {
    return isPostgresql()
        ? !primary
            .queryForList("SELECT 1 FROM pg_locks WHERE NOT granted AND locktype <> 'advisory'")
            .isEmpty()
        : primary.queryForObject(
            "SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'",
            (row, index) -> row.getLong(2) > 0);
  }

  /** Describes the open transactions of all servers. */
  List<String> openTransactions() {
    List<String> open = new ArrayList<>(openTransactions(primary));
    if (replica != null) {
      open.addAll(openTransactions(replica));
    }
    return open;
  }

  private List<String> openTransactions(JdbcTemplate server) {
    if (isPostgresql()) {
      return server.queryForList(
          "SELECT query FROM pg_stat_activity WHERE datname = ? AND state LIKE 'idle in trans%'",
          String.class, name);
    }
    // Unlike information_schema.innodb_trx, this report is not cached.
    return server
        .queryForObject("SHOW ENGINE INNODB STATUS", (row, index) -> row.getString("Status"))
        .lines()
        .filter(line -> line.startsWith("---TRANSACTION") && line.contains("ACTIVE"))
        .toList();
  }

  @Override
  public void close() {
    endLag();
    resources.close();
  }
}
