package dev.holdfast.guard.jdbc;

import static dev.holdfast.guard.testing.Work.on;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.ReplayFixture;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * MariaDB's driver records statements for a replay only once a transaction has begun. A guard that
 * already knows its table begins the transaction with the check itself.
 */
class FirstStatementReplayTest extends ReplayFixture {

  private final JdbcGuard guard = JdbcGuard.create();
  private final FencedTable fences = FencedTable.of("report", "id", "fence");

  private Connection begin() throws SQLException {
    Connection connection = DriverManager.getConnection(failoverUrl() + "&transactionReplay=true");
    connection.setAutoCommit(false);
    return connection;
  }

  private void check(boolean inColumn, Connection connection, long token) throws SQLException {
    if (inColumn) {
      fences.check(connection, 1, token);
    } else {
      guard.check(connection, "a", token);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void checkThatBeginsItsTransaction_isNotReplayedOverASuccessor(boolean inColumn)
      throws Exception {
    createAccount(Database.MARIADB);
    external.execute("CREATE TABLE report (id INT PRIMARY KEY, fence BIGINT NOT NULL)");
    external.update("INSERT INTO report VALUES (1, 0)");
    try (Connection connection = DriverManager.getConnection(url)) {
      guard.createTable(connection);
    }
    try (Connection stale = begin();
        Connection successor = begin()) {
      check(inColumn, stale, 4);
      stale.commit();

      check(inColumn, stale, 5);
      endSession(stale);
      check(inColumn, successor, 6);
      on(successor).update(ADD);
      successor.commit();

      assertThatThrownBy(() -> on(stale).update(WRITE)).hasMessageContaining("cannot be replayed");
    }
    assertThat(balance()).isEqualTo(100);
  }
}
