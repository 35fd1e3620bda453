package dev.holdfast.spring.starter.setups;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.PgBouncer;
import dev.holdfast.testing.server.Pgpool;
import dev.holdfast.testing.server.RedisServer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The servers that the cases of a test class share. Each starts on first use. Not thread-safe. */
final class Servers implements AutoCloseable {

  /** The application's user on MariaDB and MySQL. Unlike root, it is bound by {@code read_only}. */
  static final String USER = "app";

  private final Map<String, AutoCloseable> started = new HashMap<>();
  private final Resources resources = new Resources();

  RedisServer redis() {
    return shared("redis", RedisServer.class, RedisServer::start);
  }

  DatabaseServer primary(DatabaseProgram program) {
    return shared("primary " + program, DatabaseServer.class, () -> startPrimary(program));
  }

  DatabaseServer replica(DatabaseProgram program) {
    return shared("replica " + program, DatabaseServer.class, () -> startReplica(program));
  }

  /** The port to which the application sends its writes. */
  int entryPort(Topology topology) {
    DatabaseServer primary = primary(topology.program);
    return switch (topology.router) {
      case NONE, DRIVER -> primary.port();
      case PGBOUNCER ->
          shared("pgbouncer", PgBouncer.class, () -> PgBouncer.inFrontOf(primary)).port();
      case PGPOOL -> pgpool("");
      case PGPOOL_LIST -> pgpool("write_function_list = 'currval,lastval,nextval,setval'");
      case PGPOOL_UNPINNED -> pgpool("disable_load_balance_on_write = off");
    };
  }

  private int pgpool(String setting) {
    DatabaseServer primary = primary(DatabaseProgram.POSTGRESQL);
    DatabaseServer standby = replica(DatabaseProgram.POSTGRESQL);
    return shared(
            "pgpool " + setting, Pgpool.class, () -> Pgpool.inFrontOf(primary, standby, setting))
        .port();
  }

  private static DatabaseServer startPrimary(DatabaseProgram program) {
    if (program == DatabaseProgram.POSTGRESQL) {
      // Replicas receive an asynchronous commit only when the WAL writer next wakes up.
      return DatabaseServer.startWith(program, "--synchronous_commit=on");
    }
    DatabaseServer primary =
        DatabaseServer.startWithLogins(
            program, "--server-id=1", "--log-bin=binlog", "--sync-binlog=0");
    admin(primary).execute("CREATE USER " + USER);
    return primary;
  }

  private DatabaseServer startReplica(DatabaseProgram program) {
    DatabaseServer primary = primary(program);
    if (program == DatabaseProgram.POSTGRESQL) {
      return primary.startStandby();
    }
    DatabaseServer replica =
        DatabaseServer.startWithLogins(program, "--server-id=2", "--relay-log=relay");
    String source =
        program == DatabaseProgram.MARIADB
            ? "CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_USER='root', MASTER_PORT="
            : "CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_USER='root', SOURCE_PORT=";
    admin(replica).execute(source + primary.port());
    admin(replica).execute("START REPLICA");
    return replica;
  }

  static JdbcTemplate admin(DatabaseServer server) {
    return new JdbcTemplate(new DriverManagerDataSource(server.jdbcUrl()));
  }

  private <T extends AutoCloseable> T shared(String key, Class<T> type, Supplier<T> start) {
    if (!started.containsKey(key)) {
      started.put(key, resources.add(start.get()));
    }
    return type.cast(started.get(key));
  }

  @Override
  public void close() {
    resources.close();
  }
}
