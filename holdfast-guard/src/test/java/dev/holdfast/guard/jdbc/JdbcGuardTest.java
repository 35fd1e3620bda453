package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.StaleTokenException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the guard with transactions that do not overlap. */
class JdbcGuardTest {

  /** A realistic token: above 2^53, where floating-point numbers cannot distinguish neighbours. */
  private static final long BASE_TOKEN = 1_849_201_939_281_920_001L;

  private final JdbcGuard guard = JdbcGuard.create();
  private final String resource = GuardDatabase.uniqueName("r");

  private void checkAndCommit(GuardDatabase database, String name, long token) throws SQLException {
    try (Connection connection = database.begin()) {
      guard.check(connection, name, token);
      connection.commit();
    }
  }

  @ParameterizedTest
  @EachDatabase
  void check_acceptsHigherOrEqualToken_rejectsLowerToken(GuardDatabase database)
      throws SQLException {
    for (long token :
        List.of(BASE_TOKEN, BASE_TOKEN, BASE_TOKEN + 1, BASE_TOKEN + 1_024, BASE_TOKEN + 1_024)) {
      checkAndCommit(database, resource, token);
    }

    assertThatThrownBy(() -> checkAndCommit(database, resource, BASE_TOKEN + 1_023))
        .isInstanceOfSatisfying(
            StaleTokenException.class,
            refusal -> {
              assertThat(refusal.token()).isEqualTo(BASE_TOKEN + 1_023);
              assertThat(refusal.acceptedToken()).isEqualTo(BASE_TOKEN + 1_024);
              assertThat(refusal.lockName()).isEqualTo(resource);
            })
        .hasMessageContaining(resource)
        .hasMessageContaining("table holdfast_guard");
    checkAndCommit(database, resource, Long.MAX_VALUE);
    assertThatThrownBy(() -> checkAndCommit(database, resource, 1))
        .isInstanceOf(StaleTokenException.class);
  }

  @ParameterizedTest
  @EachDatabase
  void refusal_leavesTheTransactionUsable_andTheTokenUnchanged(GuardDatabase database)
      throws SQLException {
    String other = GuardDatabase.uniqueName("other");
    checkAndCommit(database, resource, BASE_TOKEN);
    try (Connection connection = database.begin()) {
      assertThatThrownBy(() -> guard.check(connection, resource, 7))
          .isInstanceOf(StaleTokenException.class);
      guard.check(connection, other, 7);
      connection.commit();
    }

    try (Connection connection = database.connect()) {
      assertThat(guard.acceptedToken(connection, other)).hasValue(7);
      assertThat(guard.acceptedToken(connection, resource)).hasValue(BASE_TOKEN);
    }
  }

  @ParameterizedTest
  @EachDatabase
  void readerTokens_areAcceptedInAnyOrder_unlessLowerThanAWritersToken(GuardDatabase database)
      throws SQLException {
    try (Connection connection = database.begin()) {
      for (long token : List.of(5L, 4L)) {
        guard.checkReader(connection, resource, token);
        connection.commit();
      }
      assertThat(guard.acceptedToken(connection, resource)).isEmpty();
      connection.commit();
      checkAndCommit(database, resource, 6);
      assertThatThrownBy(() -> guard.checkReader(connection, resource, 5))
          .isInstanceOf(StaleTokenException.class);
      guard.checkReader(connection, resource, 9);
      guard.checkReader(connection, resource, 8);
      connection.commit();
      assertThat(guard.acceptedToken(connection, resource)).hasValue(6);
      connection.commit();
    }
    checkAndCommit(database, resource, 6);
  }

  @ParameterizedTest
  @EachDatabase
  void rollback_restoresThePreviousToken(GuardDatabase database) throws SQLException {
    try (Connection connection = database.begin()) {
      guard.check(connection, resource, BASE_TOKEN);
      connection.rollback();
      assertThat(guard.acceptedToken(connection, resource)).isEqualTo(OptionalLong.empty());
      guard.check(connection, resource, 5);
      connection.commit();
      guard.check(connection, resource, 9);
      Savepoint before = connection.setSavepoint();
      guard.check(connection, resource, BASE_TOKEN);
      connection.rollback(before);
      connection.commit();
      assertThat(guard.acceptedToken(connection, resource)).hasValue(9);
      connection.rollback();
    }
    checkAndCommit(database, resource, 9);
  }

  @ParameterizedTest
  @EachDatabase
  void repeatedChecksAndAJdbcBatch_workInOneTransaction(GuardDatabase database)
      throws SQLException {
    String table = GuardDatabase.uniqueName("lines");
    database.execute("CREATE TABLE " + table + " (n INT NOT NULL)");
    try (Connection connection = database.begin();
        PreparedStatement insert =
            connection.prepareStatement("INSERT INTO " + table + " (n) VALUES (?)")) {
      guard.check(connection, resource, BASE_TOKEN);
      for (int n = 0; n < 3; n++) {
        insert.setInt(1, n);
        insert.addBatch();
      }
      insert.executeBatch();
      guard.check(connection, resource, BASE_TOKEN);
      connection.commit();
      assertThatThrownBy(() -> guard.check(connection, resource, BASE_TOKEN - 1))
          .isInstanceOf(StaleTokenException.class);
      connection.rollback();
    }
    assertThat(count(database, table)).isEqualTo(3);
  }

  private static long count(GuardDatabase database, String table) throws SQLException {
    try (Connection connection = database.connect();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("SELECT COUNT(*) FROM " + table)) {
      rows.next();
      return rows.getLong(1);
    }
  }

  @ParameterizedTest
  @EachDatabase
  void similarAndUnusualNames_areDifferentResources(GuardDatabase database) throws SQLException {
    List<String> suffixes =
        List.of("A", "a", "a ", " a", "caf\u00e9", "cafe\u0301", "cafe", "\ud83d\udd12", "'", "%");
    for (int i = 0; i < suffixes.size(); i++) {
      checkAndCommit(database, resource + suffixes.get(i), 100 - i);
    }
    String longest = "\u00e9".repeat(512);
    checkAndCommit(database, longest, 1);
    try (Connection connection = database.connect()) {
      for (int i = 0; i < suffixes.size(); i++) {
        assertThat(guard.acceptedToken(connection, resource + suffixes.get(i))).hasValue(100 - i);
      }
      assertThat(guard.acceptedToken(connection, longest)).hasValue(1);
    }
  }

  @ParameterizedTest
  @EachDatabase
  void checkOutsideTransaction_isRejected(GuardDatabase database) throws SQLException {
    try (Connection connection = database.connect()) {
      assertThatThrownBy(() -> guard.check(connection, resource, BASE_TOKEN))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("auto-commit off");
      assertThat(guard.acceptedToken(connection, resource)).isEmpty();
      connection.setAutoCommit(false);
      assertThatThrownBy(() -> guard.createTable(connection))
          .isInstanceOf(IllegalStateException.class);
    }
  }

  @ParameterizedTest
  @EachDatabase
  void missingTable_throwsSqlException(GuardDatabase database) throws SQLException {
    try (Connection connection = database.begin()) {
      assertThatThrownBy(() -> JdbcGuard.inTable("nowhere").check(connection, resource, 1))
          .isInstanceOf(SQLException.class);
    }
  }

  @ParameterizedTest
  @EachDatabase
  void concurrentCreateTable_succeeds(GuardDatabase database) throws Exception {
    JdbcGuard other = JdbcGuard.inTable(GuardDatabase.uniqueName("guard"));
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      List<Future<Void>> creations =
          IntStream.range(0, 4)
              .mapToObj(i ->
                  threads.submit(() -> {
                    try (Connection connection = database.connect()) {
                      other.createTable(connection);
                    }
                    return (Void) null;
                  }))
              .toList();
      for (Future<Void> creation : creations) {
        creation.get();
      }
    } finally {
      threads.shutdown();
    }
    try (Connection connection = database.begin()) {
      other.check(connection, resource, 1);
      connection.commit();
    }
  }

  /** Applications often have write privileges but may not create tables. */
  @Test
  void existingTable_needsNoCreatePrivilege() throws SQLException {
    String role = GuardDatabase.uniqueName("app");
    try (Connection connection = GuardDatabase.POSTGRESQL.connect();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE ROLE " + role);
      statement.execute("GRANT SELECT, INSERT, UPDATE ON holdfast_guard TO " + role);
      statement.execute("SET ROLE " + role);
      guard.createTable(connection);
      assertThatThrownBy(() -> JdbcGuard.inTable("nowhere").createTable(connection))
          .isInstanceOf(SQLException.class)
          .hasMessageContaining("permission denied");
    }
  }

  @Test
  void caseInsensitiveDatabase_stillDistinguishesNames() throws SQLException {
    try (Connection connection =
        DriverManager.getConnection("jdbc:h2:mem:" + resource + ";IGNORECASE=TRUE")) {
      guard.createTable(connection);
      connection.setAutoCommit(false);
      guard.check(connection, "R", 34);
      guard.check(connection, "r", 33);
    }
  }

  static Stream<GuardDatabase> servers() {
    return Stream.concat(Stream.of(GuardDatabase.POSTGRESQL), GuardDatabase.mysqlFamily());
  }

  /** The guard cannot work in a read-only session or on a replica, and must fail there. */
  @ParameterizedTest
  @MethodSource("servers")
  void readOnlyTransaction_throwsSqlException(GuardDatabase database) throws SQLException {
    try (Connection connection = database.connect();
        Statement statement = connection.createStatement()) {
      statement.execute(
          database == GuardDatabase.POSTGRESQL
              ? "SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY"
              : "SET SESSION TRANSACTION READ ONLY");
      connection.setAutoCommit(false);
      assertThatThrownBy(() -> guard.check(connection, resource, 1))
          .isInstanceOf(SQLException.class)
          .hasMessageMatching("(?is).*read.only.*");
    }
  }

  @Test
  void lease_isCheckedUnderTheNamesOfItsLocks() throws Exception {
    try (LockClient locks = LockClient.connect("memory:");
        Connection connection = GuardDatabase.H2.begin()) {
      try (Lease lease = locks.lock(resource).acquire(Duration.ofSeconds(5))) {
        guard.check(connection, lease);
        assertThat(guard.acceptedToken(connection, resource)).hasValue(lease.fencingToken());
      }
      String second = GuardDatabase.uniqueName("second");
      try (Lease both =
          locks
              .multiLock(locks.lock(second), locks.lock(resource))
              .acquire(Duration.ofSeconds(5))) {
        guard.check(connection, both);
        assertThat(guard.acceptedToken(connection, second)).hasValue(both.fencingToken(second));
        assertThat(guard.acceptedToken(connection, resource)).hasValue(both.fencingToken(resource));
      }
      connection.commit();
    }
  }

  @Test
  void invalidTokensAndNames_areRefused() throws SQLException {
    try (Connection connection = GuardDatabase.H2.begin()) {
      for (long token : List.of(0L, -1L, Long.MIN_VALUE)) {
        assertThatThrownBy(() -> guard.check(connection, resource, token))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining(Long.toString(token));
      }
      for (String name : List.of("", "lone \ud800", "\u00e9".repeat(513))) {
        assertThatThrownBy(() -> guard.check(connection, name, 1))
            .isInstanceOf(IllegalArgumentException.class);
      }
    }
    for (String name : List.of("", "a b", "a;b", "\"a\"", "a.b.c.d", "1a", "a.")) {
      assertThatThrownBy(() -> JdbcGuard.inTable(name))
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThat(JdbcGuard.inTable("shop.guard_1")).isNotNull();
  }
}
