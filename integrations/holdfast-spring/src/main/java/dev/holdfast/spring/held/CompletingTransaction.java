package dev.holdfast.spring.held;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A JDBC transaction that is running its completion callbacks, such as after-commit listeners.
 * These still use its connection, and their writes are committed only when Spring restores
 * auto-commit, after the last callback. Confined to the transaction's thread. Needs spring-jdbc.
 */
final class CompletingTransaction implements HeldLocks.Scope {

  private final TransactionExecution status;
  private final JdbcTransactionObjectSupport transaction;
  private final ConnectionHolder holder;
  private final List<Runnable> afterReset = new ArrayList<>();
  private @Nullable KeptLocks locks;

  private CompletingTransaction(
      TransactionExecution status, JdbcTransactionObjectSupport transaction) {
    this.status = status;
    this.transaction = transaction;
    this.holder = transaction.getConnectionHolder();
  }

  /**
   * Tracks the bean's transactions if it is one of Spring's JDBC transaction managers. Subclasses
   * are not tracked: {@link #locks()} relies on the exact cleanup steps of Spring's classes, and
   * would never release a lock if a subclass changed them.
   */
  static void track(Object bean) {
    if (bean.getClass() == DataSourceTransactionManager.class
        || bean.getClass() == JdbcTransactionManager.class) {
      var manager = (DataSourceTransactionManager) bean;
      List<TransactionExecutionListener> listeners =
          new CopyOnWriteArrayList<>(manager.getTransactionExecutionListeners());
      if (listeners.stream().noneMatch(Tracker.class::isInstance)) {
        // Add the tracker first, because Spring skips the remaining listeners if one throws.
        listeners.add(0, new Tracker());
        manager.setTransactionExecutionListeners(listeners);
      }
    }
  }

  /** Null outside a completion callback, and while a callback has suspended the transaction. */
  static @Nullable CompletingTransaction current() {
    CompletingTransaction innermost = innermost();
    return innermost != null
            && !innermost.status.isCompleted()
            && TransactionSynchronizationManager.getResourceMap().containsValue(innermost.holder)
        ? innermost
        : null;
  }

  /** There are several if a completion callback has started another transaction. */
  private static @Nullable CompletingTransaction innermost() {
    return HeldLocks.innermost(CompletingTransaction.class);
  }

  /** The locks that callbacks have acquired. They are held until Spring resets the connection. */
  KeptLocks locks() {
    if (locks == null) {
      KeptLocks opened = KeptLocks.open();
      locks = opened;
      afterReset.add(() -> opened.end(false));
      // Spring has no callback after it resets the connection, but its last step is to clear the
      // connection holder. Substitute a holder whose clear() also runs the deferred actions.
      transaction.setConnectionHolder(
          new ConnectionHolder(holder.getConnection()) {
            @Override
            public void clear() {
              holder.clear();
              afterReset.forEach(Runnable::run);
            }
          });
    }
    return locks;
  }

  /**
   * If a callback has called {@link #locks()}, defers the action until Spring has reset the
   * connection, and returns true. Otherwise does nothing and returns false.
   */
  boolean deferIfLocksAreKept(Runnable action) {
    return locks != null && afterReset.add(action);
  }

  private static final class Tracker implements TransactionExecutionListener {

    @Override
    public void beforeCommit(TransactionExecution execution) {
      push(execution);
    }

    @Override
    public void beforeRollback(TransactionExecution execution) {
      push(execution);
    }

    @Override
    public void afterCommit(TransactionExecution execution, @Nullable Throwable failure) {
      pop(execution);
    }

    @Override
    public void afterRollback(TransactionExecution execution, @Nullable Throwable failure) {
      pop(execution);
    }

    private static void push(TransactionExecution execution) {
      if (execution.isNewTransaction()
          && execution instanceof DefaultTransactionStatus status
          && status.getTransaction() instanceof JdbcTransactionObjectSupport transaction) {
        HeldLocks.enter(new CompletingTransaction(status, transaction));
      }
    }

    @SuppressWarnings("ReferenceEquality") // Compares identities.
    private static void pop(TransactionExecution execution) {
      CompletingTransaction innermost = innermost();
      if (innermost != null && innermost.status == execution) {
        HeldLocks.exit(innermost);
      }
    }
  }
}
