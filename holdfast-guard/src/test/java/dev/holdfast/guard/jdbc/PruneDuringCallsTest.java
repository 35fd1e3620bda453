package dev.holdfast.guard.jdbc;

import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.jdbc.GuardDatabase.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Fenced calls, during which pruning runs and finds their rows old. */
@Tag("slow")
class PruneDuringCallsTest {

  private final LockClient locks = LockClient.connect("memory:");
  private final HikariDataSource pool = new HikariDataSource();
  private final String name = GuardDatabase.uniqueName("account");
  private final AtomicLong deleted = new AtomicLong();
  private PrunedTable table;
  private FencedDatabase fenced;

  static List<Level> levels() {
    return GuardDatabase.levels().filter(it -> it.database() != GuardDatabase.SQLITE).toList();
  }

  private void start(Level level) throws SQLException {
    table = new PrunedTable(level.database());
    table.admin.execute("CREATE TABLE " + name + " (id INT PRIMARY KEY, balance INT)");
    table.admin.execute("INSERT INTO " + name + " VALUES (1, 0)");
    pool.setJdbcUrl(level.database().url());
    pool.setMaximumPoolSize(1);
    pool.setTransactionIsolation(Integer.toString(level.isolation()));
    fenced = FencedDatabase.of(pool).withGuard(table.guard);
  }

  @AfterEach
  void close() {
    locks.close();
    pool.close();
    table.close();
  }

  @ParameterizedTest
  @MethodSource("levels")
  void writerWithANewLease_keepsItsRow(Level level) throws Exception {
    start(level);
    fenced.run(locks.lock(name), this::deposit);
    table.age();

    fenced.run(locks.lock(name), this::pruneAndDeposit);

    assertThat(deleted).hasValue(0);
    assertThat(balance()).isEqualTo(2);
  }

  @ParameterizedTest
  @MethodSource("levels")
  void longLivedMultiLock_storesItsTokensAgain(Level level) throws Exception {
    start(level);
    try (Lease lease = locks.multiLock(locks.lock(name), locks.lock(name + "b")).acquire()) {
      fenced.run(lease, this::deposit);
      table.age();

      depositDuringPruning(lease, isSerializableH2(level));

      assertThat(deleted).hasValue(2);
      assertThat(balance()).isEqualTo(2);
      for (Lease member : lease.members()) {
        assertThatThrownBy(() -> table.write(member.name(), member.fencingToken() - 1))
            .isInstanceOf(StaleTokenException.class);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("levels")
  void reader_returnsNormally(Level level) throws Exception {
    start(level);
    table.write(name, 1);
    table.age();

    fenced.run(locks.readWriteLock(name).readLock(), this::readAndPrune);

    assertThat(deleted).hasValue(1);
  }

  @ParameterizedTest
  @MethodSource("levels")
  void readerThatWrites_commitsOnce(Level level) throws Exception {
    start(level);
    table.write(name, 1);
    table.age();
    boolean seesDeletedRow =
        level.database() == GuardDatabase.POSTGRESQL
            && level.isolation() != TRANSACTION_READ_COMMITTED;

    try (Lease lease = locks.readWriteLock(name).readLock().acquire()) {
      depositDuringPruning(lease, seesDeletedRow || isSerializableH2(level));
    }

    assertThat(deleted).hasValue(1);
    assertThat(balance()).isOne();
  }

  @ParameterizedTest
  @MethodSource("levels")
  void holderWhoseSuccessorWritesAfterTheDeletion_isRolledBack(Level level) throws Exception {
    start(level);
    try (Lease lease = locks.lock(name).acquire()) {
      fenced.run(lease, this::deposit);
      table.age();
      FencedDatabase.Action<RuntimeException> overtaken =
          connection -> {
            readAndPrune(connection);
            table.write(name, lease.fencingToken() + 1);
            deposit(connection);
          };

      assertThatThrownBy(() -> fenced.run(lease, overtaken))
          .isInstanceOf(RolledBackException.class);

      assertThat(deleted).hasValue(1);
      assertThat(balance()).isOne();
    }
  }

  private static boolean isSerializableH2(Level level) {
    return level.database() == GuardDatabase.H2 && level.isolation() == TRANSACTION_SERIALIZABLE;
  }

  private void depositDuringPruning(Lease lease, boolean needsRetry) throws SQLException {
    if (needsRetry) {
      assertThatThrownBy(() -> fenced.run(lease, this::pruneAndDeposit))
          .isInstanceOfSatisfying(
              SQLException.class, error -> assertThat(error.getSQLState()).isEqualTo("40001"));
      fenced.run(lease, this::deposit);
    } else {
      fenced.run(lease, this::pruneAndDeposit);
    }
  }

  private void pruneAndDeposit(Connection connection) throws SQLException {
    readAndPrune(connection);
    deposit(connection);
  }

  private void readAndPrune(Connection connection) throws SQLException {
    execute(connection, "SELECT balance FROM " + name);
    // Pruning refuses to run on the thread of a fenced call.
    FutureTask<Long> pruning = new FutureTask<>(table::prune);
    new Thread(pruning).start();
    assertThat(pruning).succeedsWithin(Duration.ofMinutes(1)).satisfies(deleted::set);
  }

  private void deposit(Connection connection) throws SQLException {
    execute(connection, "UPDATE " + name + " SET balance = balance + 1");
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private int balance() {
    return table.admin.queryForObject("SELECT balance FROM " + name, Integer.class);
  }
}
