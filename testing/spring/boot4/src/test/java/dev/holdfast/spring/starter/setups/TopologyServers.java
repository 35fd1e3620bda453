package dev.holdfast.spring.starter.setups;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseReplica;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.PgBouncer;
import dev.holdfast.testing.server.Pgpool;
import dev.holdfast.testing.server.RedisServer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/** The servers that the cases of a test class share. Each starts on first use. Not thread-safe. */
final class TopologyServers implements AutoCloseable {

  private final Map<String, AutoCloseable> started = new HashMap<>();
  private final Resources resources = new Resources();

  RedisServer redis() {
    return shared("redis", RedisServer.class, RedisServer::start);
  }

  DatabaseServer primary(DatabaseProgram program) {
    return shared(
        "primary " + program, DatabaseServer.class, () -> DatabaseReplica.startPrimary(program));
  }

  DatabaseReplica replica(DatabaseProgram program) {
    return shared(
        "replica " + program,
        DatabaseReplica.class,
        () -> new DatabaseReplica(primary(program), "--relay-log=relay"));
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
    DatabaseServer standby = replica(DatabaseProgram.POSTGRESQL).server();
    return shared(
            "pgpool " + setting, Pgpool.class, () -> Pgpool.inFrontOf(primary, standby, setting))
        .port();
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
