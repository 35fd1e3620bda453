package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.StaleTokenException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests {@link JdbcGuard} with two overlapping transactions that increment a counter: the first has
 * passed its fencing-token check when the second starts its own. Each test runs once for a new
 * resource and once for a resource that already has a row in the guard table.
 */
class OverlapTest {

  private static final long LOW_TOKEN = 33;
  private static final long HIGH_TOKEN = 34;
  private static final int MAX_RETRIES = 5;

  private final JdbcGuard guard = JdbcGuard.create();
  private final ExecutorService executor = Executors.newSingleThreadExecutor();

  @AfterEach
  void shutDownExecutor() {
    executor.shutdownNow();
  }

  /** How the first transaction ends. */
  private enum Completion {
    COMMIT,
    ROLLBACK
  }

  /**
   * The result of the second transaction: whether its token was refused, the counter value that it
   * read, whether its check returned only once the first transaction was ending, and how often it
   * was retried.
   */
  private record Outcome(boolean refused, long counterValue, boolean ranAfterFirst, int retries) {}

  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#levels")
  void higherToken_waitsForOpenTransaction_andReadsItsWrite(GuardDatabase.Level level)
      throws Exception {
    for (boolean newResource : new boolean[] {true, false}) {
      Outcome second =
          runOverlappingTransactions(level, newResource, LOW_TOKEN, Completion.COMMIT, HIGH_TOKEN);
      assertThat(second.refused()).isFalse();
      assertThat(second.counterValue()).isEqualTo(1);
      assertThat(second.ranAfterFirst()).isTrue();
    }
  }

  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#levels")
  void lowerToken_isRejected_afterHigherTokenCommits(GuardDatabase.Level level) throws Exception {
    for (boolean newResource : new boolean[] {true, false}) {
      Outcome second =
          runOverlappingTransactions(level, newResource, HIGH_TOKEN, Completion.COMMIT, LOW_TOKEN);
      assertThat(second.refused()).isTrue();
      assertThat(second.ranAfterFirst()).isTrue();
    }
  }

  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#levels")
  void lowerToken_isAccepted_afterHigherTokenRollsBack(GuardDatabase.Level level) throws Exception {
    for (boolean newResource : new boolean[] {true, false}) {
      Outcome second =
          runOverlappingTransactions(
              level, newResource, HIGH_TOKEN, Completion.ROLLBACK, LOW_TOKEN);
      assertThat(second.refused()).isFalse();
      assertThat(second.counterValue()).isZero();
    }
  }

  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#levels")
  void twoTransactionsOfOneLease_areSerialized(GuardDatabase.Level level) throws Exception {
    for (boolean newResource : new boolean[] {true, false}) {
      Outcome second =
          runOverlappingTransactions(level, newResource, HIGH_TOKEN, Completion.COMMIT, HIGH_TOKEN);
      assertThat(second.refused()).isFalse();
      assertThat(second.counterValue()).isEqualTo(1);
      assertThat(second.ranAfterFirst()).isTrue();
    }
  }

  private Outcome runOverlappingTransactions(
      GuardDatabase.Level level,
      boolean newResource,
      long firstToken,
      Completion completion,
      long secondToken)
      throws Exception {
    String resource = GuardDatabase.uniqueName("overlap");
    CounterWriter.create(level.database(), resource);
    if (!newResource) {
      try (Connection setupConnection = begin(level)) {
        guard.check(setupConnection, resource, 1);
        setupConnection.commit();
      }
    }
    CounterWriter writer = new CounterWriter(guard, resource);
    CountDownLatch secondCheckStarted = new CountDownLatch(1);
    CountDownLatch firstEnding = new CountDownLatch(1);
    try (Connection first = begin(level)) {
      long counterValue = writer.read(first, firstToken);
      Future<Outcome> second =
          executor.submit(
              () -> runSecond(level, writer, secondToken, secondCheckStarted, firstEnding));
      assertThat(secondCheckStarted.await(10, TimeUnit.SECONDS)).isTrue();
      writer.write(first, firstToken, counterValue);
      // If the second transaction was not blocked, it has passed its check by now, or soon will.
      firstEnding.countDown();
      if (completion == Completion.COMMIT) {
        first.commit();
      } else {
        first.rollback();
      }
      return second.get(30, TimeUnit.SECONDS);
    }
  }

  private static Outcome runSecond(
      GuardDatabase.Level level,
      CounterWriter writer,
      long token,
      CountDownLatch secondCheckStarted,
      CountDownLatch firstEnding)
      throws SQLException {
    for (int retries = 0; ; retries++) {
      try (Connection connection = begin(level)) {
        secondCheckStarted.countDown();
        long counterValue = writer.read(connection, token);
        boolean ranAfterFirst = firstEnding.getCount() == 0;
        writer.write(connection, token, counterValue);
        connection.commit();
        return new Outcome(false, counterValue, ranAfterFirst, retries);
      } catch (StaleTokenException refused) {
        return new Outcome(true, -1, firstEnding.getCount() == 0, retries);
      } catch (SQLException e) {
        // At higher isolation levels, the transaction that waited may have to be retried.
        if (retries == MAX_RETRIES || !Conflicts.isConflict(e)) {
          throw e;
        }
      }
    }
  }

  private static Connection begin(GuardDatabase.Level level) throws SQLException {
    Connection connection = level.database().connect();
    connection.setTransactionIsolation(level.isolation());
    connection.setAutoCommit(false);
    return connection;
  }
}
