package dev.holdfast.spring.held;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The last step of a JDBC transaction. Its completion callbacks still use its connection, and their
 * writes are committed only when Spring restores auto-commit. Confined to the transaction's thread.
 * Needs spring-jdbc.
 */
final class ConnectionReset {
  private final JdbcTransactionObjectSupport transaction;
  private final ConnectionHolder holder;
  private final Set<KeptLocks> waiting = new LinkedHashSet<>(0);

  private ConnectionReset(JdbcTransactionObjectSupport transaction) {
    this.transaction = transaction;
    this.holder = transaction.getConnectionHolder();
  }

  /** Null for other managers. A subclass could change the steps, and never release a lock. */
  static @Nullable ConnectionReset of(Object manager, DefaultTransactionStatus status) {
    return (manager.getClass() == DataSourceTransactionManager.class
                || manager.getClass() == JdbcTransactionManager.class)
            && status.getTransaction() instanceof JdbcTransactionObjectSupport transaction
        ? new ConnectionReset(transaction)
        : null;
  }

  /** False while a callback has suspended the transaction. */
  boolean isPending() {
    return TransactionSynchronizationManager.getResourceMap().containsValue(holder);
  }

  /** Whether a callback has used a lock. The transaction's other locks then wait too. */
  boolean isAwaited() {
    return !waiting.isEmpty();
  }

  void releaseAfterwards(KeptLocks locks) {
    if (waiting.isEmpty()) {
      // Spring has no callback after the reset, but its last step is to clear the holder.
      transaction.setConnectionHolder(
          new ConnectionHolder(holder.getConnection()) {
            @Override
            public void clear() {
              holder.clear();
              waiting.forEach(it -> it.release(/* rolledBack= */ false));
            }
          });
    }
    waiting.add(locks);
  }
}
