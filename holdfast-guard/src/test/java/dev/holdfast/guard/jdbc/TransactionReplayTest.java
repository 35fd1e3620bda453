package dev.holdfast.guard.jdbc;

import static dev.holdfast.guard.testing.Work.on;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alibaba.druid.pool.DruidDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.spring.JdbcTemplateGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.ReplayFixture;
import dev.holdfast.jdbc.JdbcFence;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.DataAccessException;

/** MariaDB's driver repeats the transaction of a lost session, and ignores the results. */
class TransactionReplayTest extends ReplayFixture {

  enum Guard {
    WRITER,
    READER,
    TEMPLATE,
    COLUMN_CHECK,
    COLUMN_UPDATE
  }

  private final JdbcGuard guard = JdbcGuard.create();
  private final FencedTable fences = FencedTable.of("report", "id", "fence");

  private void create(Database product) {
    createAccount(product);
    external.execute("CREATE TABLE report (id INT PRIMARY KEY, body INT, fence BIGINT NOT NULL)");
    external.update("INSERT INTO report VALUES (1, 0, 0)");
  }

  private Connection begin(boolean replays) throws SQLException {
    Properties options = new Properties();
    options.setProperty("transactionReplay", Boolean.toString(replays));
    Connection connection = DriverManager.getConnection(failoverUrl(), options);
    connection.setAutoCommit(false);
    return connection;
  }

  private void check(Guard kind, Connection connection, long token) throws SQLException {
    switch (kind) {
      case WRITER -> guard.check(connection, "a", token);
      case READER -> guard.checkReader(connection, "a", token);
      case TEMPLATE -> new JdbcTemplateGuard(on(connection)).check("a", token);
      case COLUMN_CHECK -> fences.check(connection, 1, token);
      case COLUMN_UPDATE -> fences.update(connection, 1, token, "body = body + 1");
    }
  }

  private void createGuardTable() throws SQLException {
    try (Connection connection = DriverManager.getConnection(url)) {
      guard.createTable(connection);
    }
  }

  private void addAs(Guard kind, long token) throws SQLException {
    try (Connection other = begin(true)) {
      check(kind == Guard.READER ? Guard.WRITER : kind, other, token);
      on(other).update(ADD);
      other.commit();
    }
  }

  /**
   * The other writer's token is lower in some cases: the lost session had not committed its own.
   */
  @ParameterizedTest
  @CsvSource({
    "MARIADB, WRITER, 6",
    "MARIADB, WRITER, 4",
    "MARIADB, READER, 6",
    "MARIADB, TEMPLATE, 6",
    "MARIADB, COLUMN_CHECK, 6",
    "MARIADB, COLUMN_CHECK, 4",
    "MARIADB, COLUMN_UPDATE, 6",
    "MYSQL, WRITER, 6"
  })
  void guardedTransaction_isNotReplayedOverAnotherWriter(Database product, Guard kind, long other)
      throws Exception {
    create(product);
    createGuardTable();
    try (Connection connection = begin(true)) {
      check(kind, connection, 5);
      endSession(connection);
      addAs(kind, other);
      assertThatThrownBy(() -> on(connection).update(WRITE))
          .cause()
          .hasFieldOrPropertyWithValue("SQLState", product == Database.MARIADB ? "40001" : "22003");
      connection.rollback();
      assertThat(balance()).isEqualTo(100);

      assertThatThrownBy(() -> check(kind, connection, 3)).isInstanceOf(StaleTokenException.class);
      connection.rollback();
      check(kind, connection, 7);
      on(connection).update(ADD);
      connection.commit();
    }
    assertThat(balance()).isEqualTo(200);
  }

  /** The driver's second replay would lack the check, so the first must not succeed. */
  @Test
  void transactionThatLosesTwoSessions_doesNotOverwriteASuccessor() throws Exception {
    create(Database.MARIADB);
    createGuardTable();
    try (Connection connection = begin(true)) {
      guard.check(connection, "a", 5);
      endSession(connection);
      assertThatThrownBy(
              () -> {
                on(connection).queryForList("SELECT balance FROM account");
                endSession(connection);
                addAs(Guard.WRITER, 6);
                on(connection).update(WRITE);
                connection.commit();
              })
          .hasMessageContaining("cannot be replayed");
    }
    assertThat(balance()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"WRITER, true", "WRITER, false", "COLUMN_CHECK, true", "COLUMN_UPDATE, true"})
  void writeBeforeTheCheck_isNotLeftOpenByAFailedReplay(Guard kind, boolean checkFailsToo)
      throws Exception {
    create(Database.MARIADB);
    createGuardTable();
    try (Connection connection = begin(true)) {
      on(connection).update(WRITE);
      check(kind, connection, 5);
      endSession(connection);
      addAs(kind, 6);
      if (checkFailsToo) {
        external.execute("RENAME TABLE holdfast_guard TO old_guard, report TO old_report");
      }
      assertThatThrownBy(() -> on(connection).execute("SELECT 1"))
          .isInstanceOf(DataAccessException.class);
      connection.setAutoCommit(true);
    }
    assertThat(balance()).isEqualTo(100);
  }

  @Test
  void sqlFirewall_acceptsTheCheck_whichIsNotReplayed() throws Exception {
    create(Database.MARIADB);
    createGuardTable();
    try (DruidDataSource pool = new DruidDataSource()) {
      pool.setUrl(failoverUrl() + "&transactionReplay=true");
      pool.setFilters("wall");
      try (Connection connection = pool.getConnection()) {
        connection.setAutoCommit(false);
        guard.check(connection, "a", 5);
        endSession(connection);
        addAs(Guard.WRITER, 6);
        assertThatThrownBy(() -> on(connection).update(WRITE))
            .isInstanceOf(DataAccessException.class);
      }
    }
    assertThat(balance()).isEqualTo(100);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void fenceThatIsClosedOnALostSession_failsTheCommit(boolean replays) throws Exception {
    create(Database.MARIADB);
    try (LockClient locks = LockClient.connect(url + "&createTables=true");
        Connection connection = begin(replays)) {
      try (Lease lease = locks.lock("a").acquire();
          JdbcFence fence = JdbcFence.begin(connection, lease)) {
        on(connection).update(WRITE);
        fence.check();
        endSession(connection);
        external.update(ADD);
      }
      assertThatThrownBy(connection::commit).isInstanceOf(SQLException.class);
    }
    assertThat(balance()).isEqualTo(100);
  }

  @Test
  void fence_survivesAReplayBeforeItsCheck() throws Exception {
    create(Database.MARIADB);
    try (LockClient locks = LockClient.connect(url + "&createTables=true");
        Lease lease = locks.lock("a").acquire();
        Connection connection = begin(true);
        JdbcFence fence = JdbcFence.begin(connection, lease)) {
      on(connection).update(WRITE);
      endSession(connection);
      fence.commit();
    }
    assertThat(balance()).isOne();
  }
}
