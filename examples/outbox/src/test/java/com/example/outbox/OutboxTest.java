package com.example.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.Partitions;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two clients of one PostgreSQL server stand in for two instances. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class OutboxTest {

  private static final int KEYS = 40;
  private static final int MESSAGES = 20;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private static DatabaseServer postgres;

  private final HikariDataSource pool = new HikariDataSource();
  private final Map<String, List<String>> received = new ConcurrentHashMap<>();
  private final Outbox outbox =
      new Outbox(
          message ->
              received
                  .computeIfAbsent(message.key(), key -> new CopyOnWriteArrayList<>())
                  .add(message.text()));
  private LockClient one;
  private LockClient other;

  @BeforeAll
  static void startServer() {
    postgres = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
  }

  @AfterAll
  static void stopServer() {
    postgres.close();
  }

  @BeforeEach
  void connect() throws SQLException {
    postgres.raw().execute("DROP TABLE IF EXISTS outbox");
    pool.setJdbcUrl(postgres.jdbcUrl());
    try (Connection connection = pool.getConnection()) {
      Outbox.createTable(connection);
    }
    one = LockClient.connect(postgres.jdbcUrl() + "&createTables=true");
    other = LockClient.connect(postgres.jdbcUrl());
  }

  @AfterEach
  void disconnect() {
    one.close();
    other.close();
    pool.close();
  }

  @Test
  void relay_keepsEachKeysOrder_whileAnInstanceLeaves() throws Exception {
    try (Partitions staying = new OutboxRelay(one, pool, outbox).start()) {
      try (Partitions leaving = new OutboxRelay(other, pool, outbox).start()) {
        await().atMost(LIMIT).until(() -> leaving.status().owned().size() == 8);
        add(0, MESSAGES / 2);
        await().atMost(LIMIT).until(() -> !received.isEmpty());
      }
      add(MESSAGES / 2, MESSAGES);
      await().atMost(LIMIT).until(OutboxTest::isEmpty);
      assertThat(staying.status().failing()).isEmpty();
    }
    assertEachMessageArrivedOnceAndInOrder();
  }

  @Test
  void sweep_onTwoInstances_keepsEachKeysOrder() throws Exception {
    add(0, MESSAGES);

    FutureTask<Boolean> second = new FutureTask<>(() -> sweepUntilEmpty(other));
    new Thread(second).start();
    sweepUntilEmpty(one);
    second.get();

    assertEachMessageArrivedOnceAndInOrder();
  }

  @Test
  void main_sendsMessages_andReleasesItsLocksAtExit() {
    try (LineProcess instance = ChildJvm.of(Main.class, postgres.jdbcUrl()).start()) {
      assertThat(instance.await("sent ", LIMIT)).contains("placed");
      instance.terminate();
      instance.awaitExit(LIMIT);
    }
    assertThat(one.list("outbox/*")).isEmpty();
  }

  private boolean sweepUntilEmpty(LockClient locks) throws Exception {
    OutboxRelay relay = new OutboxRelay(locks, pool, outbox);
    while (!isEmpty()) {
      relay.sweep();
    }
    return true;
  }

  private void add(int from, int to) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      for (int number = from; number < to; number++) {
        for (int key = 0; key < KEYS; key++) {
          Outbox.add(connection, "order-" + key, "event " + number);
        }
      }
    }
  }

  private static boolean isEmpty() {
    return postgres.raw().query("SELECT count(*) FROM outbox").equals("0");
  }

  private void assertEachMessageArrivedOnceAndInOrder() {
    List<String> all = IntStream.range(0, MESSAGES).mapToObj(number -> "event " + number).toList();
    assertThat(received).hasSize(KEYS);
    assertThat(received.values()).containsOnly(all);
  }
}
