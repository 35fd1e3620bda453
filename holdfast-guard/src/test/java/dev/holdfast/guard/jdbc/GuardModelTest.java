package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.testing.Depth;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs concurrent writers with random fencing tokens, some new and some stale, on a pool with fewer
 * connections than writers. The final database state is checked against a model: committed tokens
 * never decrease, no update is lost, and the higher token that each rejection reports was really
 * committed.
 */
class GuardModelTest {

  private static final int WRITERS = 5;
  private static final int POOL_SIZE = 3;
  private static final int TRANSACTIONS = 40;
  private static final int MAX_TOKEN_LAG = 8;

  private final JdbcGuard guard = JdbcGuard.create();
  private final String resource = GuardDatabase.uniqueName("model");
  private final CounterWriter writer = new CounterWriter(guard, resource);
  private final AtomicLong newestToken = new AtomicLong(1_000);
  private final Queue<Long> acceptedTokensInRejections = new ConcurrentLinkedQueue<>();
  private final long seed = Depth.seed();

  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#levels")
  @Tag("slow")
  void committedTokens_neverDecrease(GuardDatabase.Level level) throws Exception {
    System.out.println("seed " + seed);
    CounterWriter.create(level.database(), resource);
    long committed = 0;
    try (HikariDataSource pool = pool(level)) {
      ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
      try {
        List<Future<Integer>> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
          Random random = new Random(seed + i);
          writers.add(threads.submit(() -> runTransactions(pool, random)));
        }
        for (Future<Integer> first : writers) {
          committed += first.get();
        }
      } finally {
        threads.shutdownNow();
      }
    }

    List<CounterWriter.Entry> history = writer.history(level.database());
    try (Connection connection = level.database().connect()) {
      assertThat(CounterWriter.violations(history, writer.readUnguarded(connection))).isEmpty();
      assertThat(guard.acceptedToken(connection, resource))
          .hasValue(history.get(history.size() - 1).token());
    }
    assertThat(history).hasSize((int) committed);
    Set<Long> tokens = history.stream().map(CounterWriter.Entry::token).collect(Collectors.toSet());
    assertThat(tokens).containsAll(acceptedTokensInRejections);
    assertThat(acceptedTokensInRejections).isNotEmpty();
  }

  private static HikariDataSource pool(GuardDatabase.Level level) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(level.database().url());
    config.setMaximumPoolSize(POOL_SIZE);
    config.setAutoCommit(false);
    if (level.database() != GuardDatabase.SQLITE) {
      config.setTransactionIsolation(Integer.toString(level.isolation()));
    }
    return new HikariDataSource(config);
  }

  private int runTransactions(HikariDataSource pool, Random random) throws SQLException {
    int committed = 0;
    for (int transaction = 0; transaction < TRANSACTIONS; transaction++) {
      boolean stale = random.nextInt(3) == 0;
      long token =
          stale ? newestToken.get() - random.nextInt(MAX_TOKEN_LAG) : newestToken.incrementAndGet();
      boolean rollback = random.nextInt(10) == 0;
      while (true) {
        try (Connection connection = pool.getConnection()) {
          long counterValue = writer.read(connection, token);
          writer.write(connection, token, counterValue);
          if (rollback) {
            connection.rollback();
          } else {
            connection.commit();
            committed++;
          }
          break;
        } catch (StaleTokenException refused) {
          // The connection was closed without a commit, so the pool rolls back.
          assertThat(refused.acceptedToken()).isGreaterThan(token);
          acceptedTokensInRejections.add(refused.acceptedToken());
          break;
        } catch (SQLException e) {
          if (!Conflicts.isConflict(e)) {
            throw e;
          }
        }
      }
    }
    return committed;
  }

  @Test
  void model_detectsViolations() {
    CounterWriter.Entry first = new CounterWriter.Entry(1, 7);
    assertThat(CounterWriter.violations(List.of(first, new CounterWriter.Entry(2, 7)), 2))
        .isEmpty();
    assertThat(CounterWriter.violations(List.of(first, new CounterWriter.Entry(2, 6)), 2))
        .hasSize(1);
    assertThat(CounterWriter.violations(List.of(first, new CounterWriter.Entry(1, 8)), 1))
        .hasSize(2);
    assertThat(CounterWriter.violations(List.of(first), 2)).hasSize(1);
  }
}
