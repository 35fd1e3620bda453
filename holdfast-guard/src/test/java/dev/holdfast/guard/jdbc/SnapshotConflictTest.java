package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.fence.table.GuardTable;
import dev.holdfast.guard.spring.JdbcTemplateGuard;
import dev.holdfast.sql.MysqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Tests snapshot conflicts on MariaDB with {@code innodb_snapshot_isolation}, which is on by
 * default since 11.6.2.
 */
class SnapshotConflictTest {

  private static final GuardDatabase DATABASE = GuardDatabase.MARIADB;

  private final String table = GuardDatabase.uniqueName("snapshot");
  private final JdbcGuard guard = JdbcGuard.inTable(table);
  private Connection connection;

  @BeforeEach
  void beginWithAnOutdatedSnapshot() throws SQLException {
    DATABASE.execute(new GuardTable(table).definition(MysqlDialect.INSTANCE));
    DATABASE.execute("INSERT INTO " + table + " VALUES ('r', 4, 1)");
    connection = DATABASE.begin();
    try (Statement statement = connection.createStatement()) {
      statement.execute("SET innodb_snapshot_isolation = ON");
    }
    assertThat(guard.acceptedToken(connection, "r")).hasValue(4);
    DATABASE.execute("UPDATE " + table + " SET token = 5");
  }

  @AfterEach
  void close() throws SQLException {
    connection.close();
  }

  private void assertRetryable(ThrowingCallable call) throws Throwable {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            SQLException.class,
            conflict -> {
              assertThat(conflict.getSQLState()).isEqualTo("40001");
              assertThat(conflict.getErrorCode()).isEqualTo(1020);
            });
    connection.rollback();
    call.call();
    assertThat(guard.acceptedToken(connection, "r")).hasValue(6);
  }

  @Test
  void jdbcGuard_reportsASerializationFailure() throws Throwable {
    assertRetryable(() -> guard.check(connection, "r", 6));
  }

  @Test
  void fencedTable_reportsASerializationFailure() throws Throwable {
    assertRetryable(() -> FencedTable.of(table, "resource", "token").check(connection, "r", 6));
  }

  @Test
  void jdbcTemplateGuard_reportsAConcurrencyFailure() {
    JdbcTemplate jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
    assertThatThrownBy(() -> new JdbcTemplateGuard(jdbc, guard).check("r", 6))
        .isInstanceOf(ConcurrencyFailureException.class);
  }
}
