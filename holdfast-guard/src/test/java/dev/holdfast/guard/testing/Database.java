package dev.holdfast.guard.testing;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.PgBouncer;
import dev.holdfast.testing.server.RawDatabase;
import dev.holdfast.testing.server.SharedServers;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.h2.engine.SysProperties;
import org.h2.tools.Server;
import org.postgresql.PGConnection;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Database servers, each started on first use and stopped with the JVM. */
public enum Database {
  H2,
  POSTGRESQL,
  MARIADB,
  MYSQL,
  /** PostgreSQL behind PgBouncer in transaction mode. */
  PGBOUNCER;

  private static final SharedServers SERVERS = SharedServers.untilExit(DatabaseServer::start);

  // Guarded by the Database class's monitor.
  private static final Map<Database, String> URLS = new EnumMap<>(Database.class);

  /** Skips the calling test if this database's server program is not available. */
  public Database assumeAvailable() {
    assumeTrue(isAvailable(), "No MySQL; dev/test --ci installs it");
    return this;
  }

  public boolean isAvailable() {
    return this != MYSQL || DatabaseProgram.MYSQL.isAvailable();
  }

  public boolean isPostgresql() {
    return this == POSTGRESQL || this == PGBOUNCER;
  }

  /** Creates an empty database or schema, and returns its JDBC URL. */
  public String create() {
    String name = "t" + UUID.randomUUID().toString().replace("-", "");
    String server = server(assumeAvailable());
    if (this == H2) {
      return server + name + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=120000";
    }
    if (this == PGBOUNCER) {
      // This version of PgBouncer supports neither a search path nor named statements.
      return new RawDatabase(server).createDatabase(name).url() + "&prepareThreshold=0";
    }
    return new RawDatabase(server).createSchema(name).url();
  }

  /**
   * Kills the victim's database session from another connection, and waits until the victim is
   * invalid.
   */
  public void kill(Connection victim, String url) throws SQLException {
    if (this == PGBOUNCER) {
      // The victim has no database session of its own.
      victim.abort(Runnable::run);
      return;
    }
    List<String> sql =
        switch (this) {
          case H2 -> List.of("SELECT SESSION_ID()", "CALL ABORT_SESSION(%d)");
          case POSTGRESQL, PGBOUNCER -> List.of("", "SELECT pg_terminate_backend(%d, 60000)");
          case MARIADB, MYSQL -> List.of("SELECT CONNECTION_ID()", "KILL %d");
        };
    long id;
    if (this == POSTGRESQL) {
      id = victim.unwrap(PGConnection.class).getBackendPID();
    } else {
      try (Statement statement = victim.createStatement();
          ResultSet row = statement.executeQuery(sql.get(0))) {
        row.next();
        id = row.getLong(1);
      }
    }
    jdbc(url).execute(sql.get(1).formatted(id));
    await().pollInterval(Duration.ofMillis(1)).until(() -> !victim.isValid(10));
  }

  /** The address of the server itself, outside the schemas of other tests. */
  public String serverUrl() {
    return server(this);
  }

  public static JdbcTemplate jdbc(String url) {
    return new JdbcTemplate(new DriverManagerDataSource(url));
  }

  private static synchronized String server(Database database) {
    return URLS.computeIfAbsent(database, Database::start);
  }

  private String start() {
    if (this == H2) {
      // H2 reads this once, and another test may have used it already. So the POMs set it too.
      System.setProperty("h2.bindAddress", "127.0.0.1");
      if (!"127.0.0.1".equals(SysProperties.BIND_ADDRESS)) {
        throw new IllegalStateException("Run the tests with -Dh2.bindAddress=127.0.0.1");
      }
      try {
        Server server =
            Server.createTcpServer("-tcpPort", "0", "-ifNotExists", "-tcpDaemon").start();
        return "jdbc:h2:tcp://127.0.0.1:" + server.getPort() + "/mem:";
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }
    if (this == PGBOUNCER) {
      DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
      PgBouncer pooler = PgBouncer.inFrontOf(server);
      Runtime.getRuntime().addShutdownHook(new Thread(pooler::close));
      Runtime.getRuntime().addShutdownHook(new Thread(server::close));
      return pooler.jdbcUrl();
    }
    return SERVERS.get(DatabaseProgram.valueOf(name())).jdbcUrl();
  }
}
