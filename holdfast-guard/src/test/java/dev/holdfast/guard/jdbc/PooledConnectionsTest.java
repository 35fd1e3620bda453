package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.guard.StaleTokenException;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;

/** The guard uses only the caller's connection, and does not change its settings. */
class PooledConnectionsTest {

  private final JdbcGuard guard = JdbcGuard.create();
  private final String resource = GuardDatabase.uniqueName("pooled");

  private static HikariDataSource pool(GuardDatabase database, int size) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(database.url());
    config.setMaximumPoolSize(size);
    return new HikariDataSource(config);
  }

  @ParameterizedTest
  @EachDatabase
  void moreTransactionsThanConnections_doNotDeadlock(GuardDatabase database) throws Exception {
    for (int size : new int[] {1, 2}) {
      ExecutorService threads = Executors.newFixedThreadPool(4);
      try (HikariDataSource pool = pool(database, size)) {
        List<Future<Void>> futures = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
          futures.add(
              threads.submit(() -> {
                try (Connection connection = pool.getConnection()) {
                  connection.setAutoCommit(false);
                  guard.check(connection, resource, 7);
                  connection.commit();
                }
                return null;
              }));
        }
        for (Future<Void> future : futures) {
          future.get(30, TimeUnit.SECONDS);
        }
      } finally {
        threads.shutdownNow();
      }
    }
  }

  @ParameterizedTest
  @EachDatabase
  void connectionAfterARefusal_returnsToThePoolClean(GuardDatabase database) throws Exception {
    try (HikariDataSource pool = pool(database, 1)) {
      try (Connection connection = pool.getConnection()) {
        connection.setAutoCommit(false);
        guard.check(connection, resource, 34);
        connection.commit();
        assertThatThrownBy(() -> guard.check(connection, resource, 33))
            .isInstanceOf(StaleTokenException.class);
      }
      try (Connection reusedConnection = pool.getConnection()) {
        assertThat(reusedConnection.getAutoCommit()).isTrue();
        reusedConnection.setAutoCommit(false);
        guard.check(reusedConnection, resource, 35);
        reusedConnection.commit();
        assertThat(guard.acceptedToken(reusedConnection, resource)).hasValue(35);
      }
    }
  }
}
