package dev.holdfast.spring.jpa;

import java.sql.Connection;
import java.sql.SQLException;
import org.hibernate.engine.spi.SessionImplementor;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Provides a Hibernate session's connection for reading, inside the caller's transaction or else
 * inside a short new one. The transaction is needed because PostgreSQL cannot read a {@code @Lob}
 * without one.
 */
final class ReadTransaction implements AutoCloseable {

  private final SessionImplementor session;
  private final Connection connection;
  private final boolean restoreAutoCommit;
  private final boolean ownsTransaction;

  ReadTransaction(SessionImplementor session) throws SQLException {
    this.session = session;
    connection = session.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection();
    boolean sessionInTransaction = session.isTransactionInProgress();
    restoreAutoCommit = !sessionInTransaction && connection.getAutoCommit();
    ownsTransaction =
        restoreAutoCommit
            || !(sessionInTransaction
                || TransactionSynchronizationManager.isActualTransactionActive());
    if (restoreAutoCommit) {
      connection.setAutoCommit(false);
    } else if (ownsTransaction) {
      // Without auto-commit, an earlier lazy load may have left a transaction open. End it, so that
      // the reads do not see its old snapshot.
      connection.rollback();
    }
  }

  Connection connection() {
    return connection;
  }

  @Override
  public void close() throws SQLException {
    try {
      // The connection may be closed by now: depending on its configuration, the session releases
      // it after loading an entity.
      if (ownsTransaction && !connection.isClosed()) {
        connection.rollback();
        if (restoreAutoCommit) {
          connection.setAutoCommit(true);
        }
      }
    } finally {
      if (!session.isTransactionInProgress()) {
        // Do what Hibernate does after any query outside a transaction: release the connection if
        // the session is configured to.
        session.getJdbcCoordinator().afterTransaction();
      }
    }
  }
}
