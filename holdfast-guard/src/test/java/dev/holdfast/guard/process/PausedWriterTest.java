package dev.holdfast.guard.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.CounterWriter;
import dev.holdfast.guard.jdbc.EachDatabase;
import dev.holdfast.guard.jdbc.GuardDatabase;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.RedisServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Pauses a holder's process beyond its lease at each step of its work, and resumes it while the
 * next holder writes. Uses real Redis locks.
 */
@Tag("slow")
class PausedWriterTest {

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration LEASE_WAIT = Duration.ofSeconds(30);

  private static RedisServer redis;

  private final String resource = GuardDatabase.uniqueName("paused");
  private final CounterWriter writer = new CounterWriter(JdbcGuard.create(), resource);

  @BeforeAll
  static void startRedis() {
    redis = RedisServer.start();
  }

  @AfterAll
  static void stopRedis() {
    redis.close();
  }

  private LineProcess start(GuardDatabase database, String urlOptions) throws SQLException {
    CounterWriter.create(database, resource);
    LineProcess process =
        ChildJvm.of(SteppedWriterMain.class, database.url() + urlOptions, redis.uri(), resource)
            .withClassArchive()
            .start();
    process.await("ready", RESPONSE_TIMEOUT);
    return process;
  }

  private static String runStep(LineProcess process, String step) {
    process.send(step);
    return awaitResponse(process);
  }

  private static String awaitResponse(LineProcess process) {
    return process.await(line -> line.matches("(done|refused|failed).*"), RESPONSE_TIMEOUT);
  }

  private void assertHistory(GuardDatabase database, List<CounterWriter.Entry> expected)
      throws SQLException {
    List<CounterWriter.Entry> history = writer.history(database);
    assertThat(history).isEqualTo(expected);
    try (Connection connection = database.connect()) {
      assertThat(CounterWriter.violations(history, writer.readUnguarded(connection))).isEmpty();
    }
  }

  @ParameterizedTest
  @EachDatabase
  void pausedHolder_isRejectedIfNotYetChecked_otherwiseCommitsBeforeSuccessor(
      GuardDatabase database) throws Exception {
    try (LineProcess holder = start(database, "");
        LockClient locks = LockClient.connect(redis.uri());
        Connection connection = database.begin()) {
      String acquireResponse = runStep(holder, "acquire");
      holder.pause();
      long firstToken;
      try (Lease lease = locks.lock(resource).acquire(LEASE_WAIT)) {
        firstToken = lease.fencingToken();
        writer.write(connection, firstToken, writer.read(connection, firstToken));
        connection.commit();
      }
      holder.resume();
      assertThat(runStep(holder, "check")).isEqualTo("refused " + firstToken);
      assertThat(acquireResponse).isLessThan("done " + firstToken);
      assertThat(runStep(holder, "rollback")).isEqualTo("done");

      long secondToken = Long.parseLong(runStep(holder, "acquire").substring("done ".length()));
      assertThat(runStep(holder, "check")).isEqualTo("done");
      assertThat(runStep(holder, "write")).isEqualTo("done");
      holder.pause();
      ExecutorService executor = Executors.newSingleThreadExecutor();
      try (Lease lease = locks.lock(resource).acquire(LEASE_WAIT)) {
        long thirdToken = lease.fencingToken();
        CountDownLatch checkStarted = new CountDownLatch(1);
        Future<Long> counterValue =
            executor.submit(() -> {
              checkStarted.countDown();
              return writer.read(connection, thirdToken);
            });
        assertThat(checkStarted.await(10, TimeUnit.SECONDS)).isTrue();
        holder.resume();
        assertThat(runStep(holder, "commit")).isEqualTo("done");
        writer.write(connection, thirdToken, counterValue.get(30, TimeUnit.SECONDS));
        connection.commit();
        assertHistory(
            database,
            List.of(
                new CounterWriter.Entry(1, firstToken),
                new CounterWriter.Entry(2, secondToken),
                new CounterWriter.Entry(3, thirdToken)));
      } finally {
        executor.shutdownNow();
      }
    }
  }

  static Stream<Arguments> idleTimeouts() {
    Map<GuardDatabase, String> options =
        Map.of(
            GuardDatabase.POSTGRESQL, "&options=-c%20idle_in_transaction_session_timeout=1000",
            GuardDatabase.MARIADB, "&sessionVariables=idle_write_transaction_timeout=1",
            GuardDatabase.MYSQL, "&sessionVariables=wait_timeout=1");
    return GuardDatabase.available()
        .filter(options::containsKey)
        .map(database -> arguments(database, options.get(database)));
  }

  /**
   * The timeouts that docs/guards.md recommends, so that a paused process cannot block others
   * forever.
   */
  @ParameterizedTest
  @MethodSource("idleTimeouts")
  void idleTimeout_abortsThePausedTransaction_andTheNextHolderProceeds(
      GuardDatabase database, String option) throws Exception {
    try (LineProcess holder = start(database, option);
        LockClient locks = LockClient.connect(redis.uri());
        Connection connection = database.begin()) {
      runStep(holder, "acquire");
      runStep(holder, "check");
      runStep(holder, "write");
      holder.pause();
      try (Lease lease = locks.lock(resource).acquire(LEASE_WAIT)) {
        long token = lease.fencingToken();
        writer.write(connection, token, writer.read(connection, token));
        connection.commit();
        holder.resume();
        assertThat(runStep(holder, "commit")).startsWith("failed");
        assertHistory(database, List.of(new CounterWriter.Entry(1, token)));
      }
    }
  }
}
