package dev.holdfast.spring.starter.libraries;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseReplica;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.SharedServers;
import java.util.EnumMap;
import java.util.Map;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.support.TypeBasedParameterResolver;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The servers that all tests share. Each starts on first use. Not thread-safe. */
final class SuiteServers implements AutoCloseable {

  /** Passes the servers to test methods. JUnit closes them after the last class. */
  static final class Resolver extends TypeBasedParameterResolver<SuiteServers> {
    @Override
    public SuiteServers resolveParameter(ParameterContext parameter, ExtensionContext context) {
      return context
          .getRoot()
          .getStore(ExtensionContext.Namespace.GLOBAL)
          .computeIfAbsent(SuiteServers.class);
    }
  }

  private final SharedServers primaries =
      new SharedServers(it -> DatabaseReplica.startPrimary(it, "--binlog-format=ROW"));
  private final Map<DatabaseProgram, Replica> replicas = new EnumMap<>(DatabaseProgram.class);
  private RedisServer redis;

  RedisServer redis() {
    if (redis == null) {
      redis = RedisServer.start();
    }
    return redis;
  }

  DatabaseServer primary(DatabaseProgram program) {
    return primaries.get(program);
  }

  Replica replica(DatabaseProgram program) {
    // A test that has broken replication must not fail the next one.
    if (replicas.containsKey(program) && !replicas.get(program).error().isEmpty()) {
      replicas.remove(program).close();
    }
    return replicas.computeIfAbsent(program, it -> new Replica(primary(it)));
  }

  static JdbcTemplate connect(String url) {
    return new JdbcTemplate(new DriverManagerDataSource(url));
  }

  @Override
  public void close() {
    try (RedisServer closed = redis) {
      replicas.values().forEach(Replica::close);
      primaries.close();
    }
  }
}
