package dev.holdfast.spring.starter.setups;

import static dev.holdfast.spring.starter.setups.Deployment.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.starter.setups.Topology.Replica;
import dev.holdfast.spring.starter.setups.Topology.Router;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseReplica;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RawDatabase;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** A new database for one setup, as seen through plain connections that no application uses. */
final class SetupDatabase implements AutoCloseable {

  private static final AtomicLong IDS = new AtomicLong();

  final JdbcTemplate primary;
  private final JdbcTemplate replica;
  private final Topology topology;
  private final String name = "bank" + IDS.incrementAndGet();
  private final String table;
  private final RawDatabase application;
  private final RawDatabase admin;
  private final DatabaseReplica replicaServer;
  private final Resources resources = new Resources();

  SetupDatabase(TopologyServers servers, Setup setup) {
    topology = setup.topology();
    table = setup.access().table();
    DatabaseServer server = servers.primary(topology.program);
    application = DatabaseReplica.createDatabase(server, name);
    admin = server.raw().named(name);
    primary = connect(admin);
    if (setup.access() == Access.JPA_TENANTS) {
      primary.execute("CREATE SCHEMA " + Tenants.SCHEMA);
    }
    primary.execute("CREATE TABLE " + table + " (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
    if (topology.replica == Replica.NONE) {
      replicaServer = null;
      replica = null;
      return;
    }
    replicaServer = servers.replica(topology.program);
    String exists =
        isPostgresql()
            ? "SELECT 1 FROM pg_database WHERE datname = '%s'"
            : "SELECT 1 FROM information_schema.schemata WHERE schema_name = '%s'";
    eventually().until(() -> !replicaServer.admin().query(exists.formatted(name)).isEmpty());
    replica = connect(replicaServer.admin().named(name));
    replicaServer.setReadOnly(topology.replica != Replica.LAGGING_WRITABLE);
  }

  private JdbcTemplate connect(RawDatabase database) {
    return new JdbcTemplate(resources.add(new SingleConnectionDataSource(database.url(), true)));
  }

  boolean isPostgresql() {
    return topology.program == DatabaseProgram.POSTGRESQL;
  }

  /** The application's URL, given the port that leads to the primary or its router. */
  String applicationUrl(int port) {
    if (topology.router == Router.DRIVER) {
      String replicaUrl = application.onPort(replicaServer.server().port()).url();
      return replicaUrl.replace("//", "replication://127.0.0.1:" + port + ",");
    }
    // This version of PgBouncer does not support named statements.
    return application.onPort(port).url()
        + (topology.router == Router.PGBOUNCER ? "&prepareThreshold=0" : "");
  }

  String primaryUrl() {
    return application.url();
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

  /** Makes the replica of a lagging topology apply nothing for a while. */
  synchronized void beginLag() {
    if (topology.replica != Replica.NONE && topology.replica != Replica.STREAMING) {
      endLag();
      replicaServer.lag();
    }
  }

  synchronized void endLag() {
    if (replicaServer != null) {
      replicaServer.endLag();
    }
  }

  /** Ends a session of the SQL store as its expiry would, without notice to its client. */
  void endSession(String id) {
    Object key = id.getBytes(StandardCharsets.UTF_8);
    assertThat(primary.update("DELETE FROM holdfast_session WHERE id = ?", key)).isOne();
  }

  /** Whether a statement on the primary waits for a row. */
  boolean hasRowWaiter() {
    return admin.hasRowWaiter();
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
