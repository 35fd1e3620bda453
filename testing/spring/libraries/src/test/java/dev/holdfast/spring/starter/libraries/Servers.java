package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;

import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import java.util.EnumMap;
import java.util.Map;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.support.TypeBasedParameterResolver;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The servers that all tests share. Each starts on first use. Not thread-safe. */
final class Servers implements AutoCloseable {

  /** Passes the servers to test methods. JUnit closes them after the last class. */
  static final class Resolver extends TypeBasedParameterResolver<Servers> {
    @Override
    public Servers resolveParameter(ParameterContext parameter, ExtensionContext context) {
      return context
          .getRoot()
          .getStore(ExtensionContext.Namespace.GLOBAL)
          .computeIfAbsent(Servers.class);
    }
  }

  /** The application's user on MariaDB and MySQL. Unlike root, it is bound by {@code read_only}. */
  static final String USER = "app";

  private final Map<DatabaseProgram, DatabaseServer> primaries =
      new EnumMap<>(DatabaseProgram.class);
  private final Map<DatabaseProgram, Replica> replicas = new EnumMap<>(DatabaseProgram.class);
  private RedisServer redis;

  RedisServer redis() {
    if (redis == null) {
      redis = RedisServer.start();
    }
    return redis;
  }

  DatabaseServer primary(DatabaseProgram program) {
    Prerequisites.assume(program.isAvailable(), "No " + program + "; dev/test --ci installs it");
    return primaries.computeIfAbsent(program, Servers::startPrimary);
  }

  Replica replica(DatabaseProgram program) {
    // A test that has broken replication must not fail the next one.
    if (replicas.containsKey(program) && !replicas.get(program).error().isEmpty()) {
      replicas.remove(program).close();
    }
    return replicas.computeIfAbsent(program, it -> new Replica(primary(it)));
  }

  private static DatabaseServer startPrimary(DatabaseProgram program) {
    if (program == POSTGRESQL) {
      // Replicas receive an asynchronous commit only when the WAL writer next wakes up.
      return DatabaseServer.startWith(program, "--synchronous_commit=on");
    }
    DatabaseServer server =
        DatabaseServer.startWithLogins(
            program, "--server-id=1", "--log-bin=binlog", "--binlog-format=ROW", "--sync-binlog=0");
    connect(server.jdbcUrl()).execute("CREATE USER " + USER);
    return server;
  }

  static JdbcTemplate connect(String url) {
    return new JdbcTemplate(new DriverManagerDataSource(url));
  }

  @Override
  public void close() {
    try (RedisServer closed = redis) {
      replicas.values().forEach(Replica::close);
      primaries.values().forEach(DatabaseServer::close);
    }
  }
}
