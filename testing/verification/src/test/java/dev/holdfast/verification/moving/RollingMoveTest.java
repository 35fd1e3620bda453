package dev.holdfast.verification.moving;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Rolling deployments move a fenced workload from PostgreSQL to Redis, to etcd, and back. */
@Tag("full")
class RollingMoveTest {

  private static final Duration WAIT = Duration.ofSeconds(60);

  /** A starting JVM on a busy machine can take seconds to load a driver. */
  private static final String PATIENT = "connectTimeout=1m";

  private final List<LineProcess> started = new ArrayList<>();

  @AfterEach
  void stop() {
    started.forEach(LineProcess::close);
  }

  @Test
  @Timeout(900)
  void workload_losesNoUpdate_andTokensRise() throws Exception {
    try (DatabaseServer postgres = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
        RedisServer redisServer = RedisServer.start();
        EtcdServer etcdServer = EtcdServer.start();
        Connection database = DriverManager.getConnection(postgres.jdbcUrl());
        Statement statement = database.createStatement()) {
      statement.execute("CREATE TABLE account AS SELECT 0::bigint AS balance");
      statement.execute("CREATE TABLE deposit (balance bigint, token bigint)");
      JdbcGuard.create().createTable(database);
      String url = postgres.jdbcUrl();
      String sql = url + "&createTables=true&" + PATIENT;
      String redis = redisServer.uri() + "?" + PATIENT;
      String etcd = etcdServer.uri() + "?" + PATIENT;
      List<List<String>> steps =
          List.of(
              List.of(redis, sql),
              List.of(redis),
              List.of(etcd, redis),
              List.of(etcd),
              // A rollback of the last step.
              List.of(etcd, redis),
              List.of(etcd),
              List.of(sql, etcd),
              List.of(sql));

      LineProcess old = start(url, List.of(sql));
      for (List<String> step : steps) {
        LineProcess fresh = start(url, step);
        // An instance stops only after its replacement works, so one is always running.
        pauseHolder(old, fresh);
        pauseHolder(fresh, old);
        retire(old);
        old = fresh;
      }
      retire(old);

      List<Long> acknowledged = tokens("deposited ").sorted().toList();
      assertThat(column(statement, "SELECT balance FROM account"))
          .containsExactly((long) acknowledged.size());
      assertThat(column(statement, "SELECT token FROM deposit ORDER BY balance"))
          .isEqualTo(acknowledged)
          .doesNotHaveDuplicates();
      assertThat(tokens("wronged ")).as("valid leases that the guard rejected").isEmpty();
    }
  }

  private LineProcess start(String database, List<String> stores) {
    String[] arguments = Stream.concat(Stream.of(database), stores.stream()).toArray(String[]::new);
    LineProcess instance = ChildJvm.of(DepositingMain.class, arguments).start();
    started.add(instance);
    awaitDeposits(instance, 20);
    return instance;
  }

  /** Pauses a holder until the other instance has taken over, and expects its write to fail. */
  private static void pauseHolder(LineProcess holder, LineProcess other) {
    holder.send("hold");
    String token = holder.await("holding ", WAIT).substring("holding ".length());
    holder.pause();
    await()
        .atMost(WAIT)
        .until(() -> tokens(other, "deposited ").anyMatch(it -> it > Long.parseLong(token)));
    holder.resume();
    holder.send("continue");
    assertThat(
            holder.await(line -> line.endsWith(" " + token) && !line.startsWith("holding"), WAIT))
        .startsWith("rejected ");
    awaitDeposits(holder, 5);
  }

  private static void retire(LineProcess instance) {
    instance.send("stop");
    assertThat(instance.awaitExit(WAIT)).isZero();
  }

  private static void awaitDeposits(LineProcess instance, int more) {
    long before = tokens(instance, "deposited ").count();
    await()
        .atMost(WAIT)
        .untilAsserted(() ->
            assertThat(tokens(instance, "deposited ").count())
                .as("deposits; errors: %s", instance.errorLines())
                .isGreaterThanOrEqualTo(before + more));
  }

  private Stream<Long> tokens(String prefix) {
    return started.stream().flatMap(instance -> tokens(instance, prefix));
  }

  private static Stream<Long> tokens(LineProcess instance, String prefix) {
    return instance.lines().stream()
        .filter(line -> line.startsWith(prefix))
        .map(line -> Long.valueOf(line.substring(prefix.length())));
  }

  private static List<Long> column(Statement statement, String query) throws SQLException {
    List<Long> values = new ArrayList<>();
    try (ResultSet rows = statement.executeQuery(query)) {
      while (rows.next()) {
        values.add(rows.getLong(1));
      }
    }
    return values;
  }
}
