package com.example.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 2, unit = TimeUnit.MINUTES)
class AccountsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String LOCK = "account:1";

  @AutoClose private DatabaseServer postgres;
  @AutoClose private Connection connection;

  @BeforeEach
  void createDatabase() throws Exception {
    postgres = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
    connection = DriverManager.getConnection(postgres.jdbcUrl());
    execute(Files.readString(Path.of("schema.sql")));
  }

  @Test
  void concurrentDeposits_onTwoInstances_allCount() throws Exception {
    try (Instance one = Instance.start(postgres.jdbcUrl());
        Instance other = Instance.start(postgres.jdbcUrl())) {
      List<Future<Integer>> statuses = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        statuses.add(one.deposit(1));
        statuses.add(other.deposit(100));
      }

      for (Future<Integer> status : statuses) {
        assertThat(status.get()).isEqualTo(200);
      }
      assertThat(balance()).isEqualTo(2020);
    }
  }

  @Test
  void deposit_thatLosesItsLockAfterReading_isRolledBack() throws Exception {
    try (Instance bank = Instance.start(postgres.jdbcUrl());
        LockClient locks = LockClient.connect(postgres.jdbcUrl())) {
      // The row lock stalls the request between its read and its write.
      connection.setAutoCommit(false);
      execute("SELECT * FROM account FOR UPDATE");
      Future<Integer> status = bank.deposit(1);
      String blocked =
          "SELECT count(*) FROM pg_locks WHERE pg_backend_pid() = ANY (pg_blocking_pids(pid))";
      await().atMost(TIMEOUT).until(() -> query(blocked) > 0);

      // The holder is not told of this loss, so the check in the database must stop its commit.
      try (Connection other = DriverManager.getConnection(postgres.jdbcUrl());
          Statement statement = other.createStatement()) {
        statement.execute("DELETE FROM holdfast_resource");
      }
      try (Lease successor = locks.lock(LOCK).acquire(TIMEOUT)) {
        execute("UPDATE account SET cents = 100");
        connection.commit();
      }

      assertThat(status.get()).isEqualTo(409);
      assertThat(balance()).isEqualTo(100);
      assertThat(bank.deposit(1).get()).isEqualTo(200);
      assertThat(balance()).isEqualTo(101);
    }
  }

  @Test
  void deposit_waitingForItsLockAtSigterm_commits() throws Exception {
    try (Instance bank = Instance.start(postgres.jdbcUrl());
        LockClient locks = LockClient.connect(postgres.jdbcUrl())) {
      Future<Integer> status;
      try (Lease blocker = locks.lock(LOCK).acquire(TIMEOUT)) {
        status = bank.deposit(7);
        await().atMost(TIMEOUT).until(() -> !locks.inspect(LOCK).get(0).queue().isEmpty());

        bank.process().child().signal("TERM");
        bank.process().await(line -> line.contains("Waiting for HTTP requests"), TIMEOUT);
        assertThat(balance()).isZero();
      }

      assertThat(status.get()).isEqualTo(200);
      bank.process().awaitExit(TIMEOUT);
      assertThat(balance()).isEqualTo(7);
    }
    // The disposer has ended the application's session, which would otherwise have to expire.
    assertThat(query("SELECT count(*) FROM holdfast_session WHERE id < 'p'")).isZero();
  }

  private long balance() throws SQLException {
    return query("SELECT cents FROM account WHERE id = 1");
  }

  private long query(String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      assertThat(row.next()).isTrue();
      return row.getLong(1);
    }
  }

  private void execute(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
