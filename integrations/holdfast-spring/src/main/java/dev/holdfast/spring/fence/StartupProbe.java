package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.FencedTransaction;
import dev.holdfast.guard.fence.protocol.Fencer;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.sql.ParsingWrappers;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceUtils;

/**
 * Borrows a connection through the proxy that calls use, and warns of what would refuse them.
 * Thread-safe.
 *
 * @param needsTable false if the SQL store may make the guard table unnecessary, which only a call
 *     can find out
 * @param lockTables the tables of the SQL store's lock rows
 * @param shardingRefusals a concurrent map, to which the probing threads add
 */
record StartupProbe(
    Fencer fencer,
    boolean needsTable,
    Set<String> lockTables,
    List<FencedManager> managers,
    Map<DataSource, String> shardingRefusals) {

  /** A step on a borrowed connection. */
  interface Inspection {
    void run(Connection connection) throws SQLException;
  }

  /** A step that borrows its own connection. */
  interface Step {
    void run(DataSource source) throws SQLException;
  }

  private static final Logger LOGGER = System.getLogger(StartupProbe.class.getName());

  /** How long startup waits for databases that it does not need. */
  private static final Duration WAIT = Duration.ofSeconds(3);

  /** ShardingSphere loads its metadata for the first connection, and may have to fail startup. */
  private static final Duration SHARDING_WAIT = Duration.ofSeconds(60);

  /** Probes each data source on a daemon thread, which its pool's timeout ends at the latest. */
  static void inBackground(List<DataSource> sources, Step step) {
    var threads = Thread.ofPlatform().name("holdfast-fencing-probe").daemon();
    List<Thread> probes =
        sources.stream().map(it -> threads.start(() -> runQuietly(it, step))).toList();
    Duration wait = ParsingWrappers.hasShardingSphere() ? SHARDING_WAIT : WAIT;
    long startNanos = System.nanoTime();
    try {
      for (Thread probe : probes) {
        var _ = probe.join(wait.minusNanos(System.nanoTime() - startNanos));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static void runQuietly(DataSource source, Step step) {
    try {
      step.run(source);
    } catch (SQLException | RuntimeException unavailable) {
      LOGGER.log(Level.DEBUG, "Cannot probe a data source", unavailable);
    }
  }

  /**
   * Probes a data source on the calling thread.
   *
   * @param create whether to create the guard table now, if the settings allow it
   * @return the reason why no call can be fenced there, if any
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  @Nullable String run(DataSource proxy, boolean create) throws SQLException {
    List<FencedManager> users = managers.stream().filter(it -> it.source == proxy).toList();
    String refusal =
        observe(
            proxy,
            connection -> {
              users.forEach(it -> it.reliesOnWrapper = false);
              String sharding = ParsingWrappers.refusal(connection);
              if (sharding != null) {
                shardingRefusals.put(proxy, sharding);
              } else if (!fencer.isTestDatabase(connection)) {
                inspectDatabase(connection, create);
                rehearse(proxy, connection);
              }
            });
    refusal = refusal == null ? shardingRefusals.get(proxy) : refusal;
    users.forEach(
        it -> FencedTransaction.quietly(() -> it.defaultSource.address(Replication.ADDRESS_WAIT)));
    if (refusal != null) {
      Reporter.LOG_ONLY.report(
          Warning.UNOBSERVABLE_POOL, ((FencedDataSource) proxy).unfenced().getClass(), refusal);
    }
    return refusal;
  }

  /** Whether the guard table is known to be missing, and no call will create it. */
  boolean lacksTable(DataSource proxy) {
    try {
      Connection connection = proxy.getConnection();
      try (SqlReset _ = () -> DataSourceUtils.doCloseConnection(connection, proxy)) {
        return SqlDialect.of(connection).isSupported()
            && !fencer.createsTable(connection)
            && !fencer.hasTable(connection);
      }
    } catch (SQLException | RuntimeException unavailable) {
      LOGGER.log(Level.DEBUG, "Cannot look for the guard table", unavailable);
      return false;
    }
  }

  private void inspectDatabase(Connection connection, boolean create) throws SQLException {
    if (!SqlDialect.of(connection).isSupported()) {
      Reporter.LOG_ONLY.report(
          Warning.UNSUPPORTED_DATABASE, connection.getMetaData().getDatabaseProductName());
    } else if (!fencer.createsTable(connection)) {
      if (needsTable && !fencer.hasTable(connection)) {
        Reporter.LOG_ONLY.report(
            Warning.GUARD_TABLE_MISSING, fencer.tableName(), connection.getCatalog());
      }
    } else if (create) {
      fencer.createTable(connection);
    }
  }

  private void rehearse(DataSource proxy, Connection connection) {
    try {
      if (SqlDialect.of(connection).isSupported()) {
        fencer.rehearse(connection, lockTables);
      }
    } catch (SQLException | RuntimeException failure) {
      Reporter.LOG_ONLY.report(
          Warning.PROBE_FAILED, ((FencedDataSource) proxy).unfenced().getClass(), failure);
    }
  }

  /** Inspects a connection if its statements can be observed. Otherwise returns the reason. */
  static @Nullable String observe(DataSource proxy, Inspection inspection) throws SQLException {
    Connection connection = proxy.getConnection();
    try (SqlReset _ = () -> DataSourceUtils.doCloseConnection(connection, proxy)) {
      String refusal = unobservable(proxy, connection);
      if (refusal == null) {
        inspection.run(connection);
      }
      return refusal;
    }
  }

  private static @Nullable String unobservable(DataSource proxy, Connection connection)
      throws SQLException {
    FencedConnection handler = FencedConnection.of(connection);
    if (handler == null) {
      return DataSourceProxy.finalConnectionClass(connection.getClass());
    }
    DataSource wrapper = ((FencedDataSource) proxy).unfenced();
    return DataSourceProxy.isAlwaysFenced(wrapper)
            && !handler.target.isWrapperFor(FencedConnection.FencedProxy.class)
        ? "its data source wraps a proxied bean, but returns connections that have no proxy. "
            + ProxyAdvice.DECLARE_BEAN
        : null;
  }
}
