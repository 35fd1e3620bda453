package dev.holdfast.jdbc.fence;

import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlRunner;
import dev.holdfast.sql.SqlTransactions;
import dev.holdfast.sql.TransactionMark;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/**
 * The transaction of a {@code JdbcFence}, which works without its {@link TransactionMark} if that
 * is refused. Confined to the connection's thread.
 */
public final class MarkedTransaction {

  private static final Logger LOGGER = System.getLogger(MarkedTransaction.class.getName());

  private final Connection connection;
  private final SqlDialect dialect;
  public final TransactionMark mark;

  /** Limits the transaction's idle time, and marks it. */
  public MarkedTransaction(Connection connection, SqlRunner runner, Duration idleTimeout)
      throws SQLException {
    this.connection = connection;
    this.dialect = runner.dialect();
    this.mark = new TransactionMark(runner, connection, "jdbc_fence");
    runner.run(batch -> {
      dialect.limitIdle(batch, idleTimeout);
      mark.addSetting(batch);
    });
    try {
      mark.finishWithSql();
    } catch (SQLException error) {
      tolerateRefusal(error);
    }
  }

  /** SQL firewalls refuse savepoints, as does MySQL's driver on a read-only connection. */
  private void tolerateRefusal(SQLException error) throws SQLException {
    if (!mark.isSavepoint() || connection.isClosed()) {
      throw error;
    }
    LOGGER.log(Level.DEBUG, "Cannot use a savepoint as the transaction's mark", error);
  }

  public void readMark() throws SQLException {
    try {
      mark.read(batch -> {});
    } catch (SQLException error) {
      tolerateRefusal(error);
    }
  }

  /**
   * Reads the mark if possible, and makes sure that the open transaction's writes cannot commit.
   *
   * @throws SQLException if the rollback fails or is refused, as under JTA. The driver's connection
   *     is then aborted, so that the transaction manager's commit fails
   */
  public void discard() throws SQLException {
    try {
      readMark();
    } catch (SQLException | RuntimeException error) {
      LOGGER.log(Level.DEBUG, "Cannot read the transaction's mark", error);
    }
    try {
      connection.rollback();
    } catch (SQLException | RuntimeException refusal) {
      abortAfter(refusal);
      throw refusal;
    }
    // A wrapper that owns the transaction may have ignored the call.
    rollBackBeneathWrappers();
  }

  private void rollBackBeneathWrappers() {
    try {
      SqlTransactions.rollBack(connection, dialect);
    } catch (SQLException | RuntimeException error) {
      LOGGER.log(Level.DEBUG, "Cannot repeat the rollback beneath the wrappers", error);
    }
  }

  private void abortAfter(Exception refusal) {
    try {
      // A closed handle's connection may have a new borrower.
      if (!connection.isClosed()) {
        // In case the abort does not reach the driver.
        rollBackBeneathWrappers();
        SqlTransactions.abort(connection);
      }
    } catch (SQLException | RuntimeException error) {
      refusal.addSuppressed(error);
    }
  }
}
