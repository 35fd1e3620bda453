package dev.holdfast.guard.testing;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Traits.Trait;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** The pools beneath a {@link Wrapper}: one for each server that it uses. */
public final class PoolGroup implements AutoCloseable {

  private final Traits traits;
  private final Map<Target, HikariDataSource> pools = new EnumMap<>(Target.class);

  PoolGroup(
      Traits traits,
      Function<Target, String> urls,
      Function<Target, SpyDataSource.Listener> listeners) {
    this.traits = traits;
    for (Target target :
        EnumSet.of(Target.PRIMARY, traits.has(Trait.REPLICA) ? Target.REPLICA : traits.home())) {
      SpyDataSource spy = new SpyDataSource(urls.apply(target) + traits.options());
      spy.listener = listeners.apply(target);
      HikariDataSource pool = new HikariDataSource();
      if (traits.has(Trait.DIRECT)) {
        pool.setJdbcUrl(spy.getUrl());
      } else {
        pool.setDataSource(spy);
      }
      pool.setMinimumIdle(0);
      pool.setAutoCommit(!traits.has(Trait.AUTO_COMMIT_OFF));
      if (traits.has(Trait.POOL_SETS_SCHEMA)) {
        pool.setSchema("public");
      }
      Stream.of(Trait.READ_COMMITTED, Trait.REPEATABLE_READ)
          .filter(traits::has)
          .forEach(level -> pool.setTransactionIsolation("TRANSACTION_" + level));
      pools.put(target, pool);
    }
  }

  public Set<Target> targets() {
    return pools.keySet();
  }

  public HikariDataSource get(Target target) {
    return pools.get(target);
  }

  public int lentConnections() {
    return running().mapToInt(HikariPoolMXBean::getActiveConnections).sum();
  }

  public void evictConnections() {
    running().forEach(HikariPoolMXBean::softEvictConnections);
  }

  private Stream<HikariPoolMXBean> running() {
    return pools.values().stream()
        .filter(HikariDataSource::isRunning)
        .map(HikariDataSource::getHikariPoolMXBean);
  }

  /**
   * Leaves a transaction open on the connection that this thread borrows next. HikariCP's test
   * query does the same, but at times that a seed cannot repeat.
   */
  public void runTestQuery(String query) throws SQLException {
    try (Connection lent = pools.get(traits.home()).getConnection();
        Statement unseenByPool = lent.unwrap(Connection.class).createStatement()) {
      unseenByPool.execute(query);
    }
  }

  /** The settings that the next borrowers would find. */
  Set<Map<String, String>> idleSettings() throws SQLException {
    HikariDataSource pool = pools.get(traits.home());
    Set<Map<String, String>> found = new HashSet<>();
    List<Connection> borrowed = new ArrayList<>();
    try {
      do {
        Connection connection = pool.getConnection();
        borrowed.add(connection);
        Map<String, String> settings = Settings.of(connection, traits.database());
        if (traits.has(Trait.POOL_SETS_SCHEMA)) {
          // It depends on whether the connection's first transaction has committed.
          settings.remove(Settings.SEARCH_PATH);
        }
        found.add(settings);
      } while (pool.getHikariPoolMXBean().getIdleConnections() > 0);
    } finally {
      for (Connection connection : borrowed) {
        connection.close();
      }
    }
    return found;
  }

  @Override
  public void close() {
    pools.values().forEach(HikariDataSource::close);
  }
}
