package dev.holdfast.spring.held;

import dev.holdfast.spring.fence.FencedManager;
import dev.holdfast.spring.fence.TransactionConnections;
import dev.holdfast.spring.support.Libraries;
import dev.holdfast.spring.support.ThreadTransaction;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Passes the begin and the end of one manager's transactions to their {@link LockedTransaction}. A
 * synchronization cannot be the last step before a commit: Spring runs those of equal order as they
 * were registered. Thread-safe; runs on the transaction's thread. Needs spring-tx.
 */
final class TransactionListener implements TransactionExecutionListener {
  private static final boolean HIBERNATE_PRESENT =
      Libraries.JPA && Libraries.hasClass("org.hibernate.Transaction");

  private final AbstractPlatformTransactionManager manager;

  /** Set once, when the application first fences. */
  private final AtomicReference<@Nullable FencedManager> fenced = new AtomicReference<>();

  /** Found out when a lock first needs it. */
  private final BooleanSupplier showsStatements;

  private TransactionListener(AbstractPlatformTransactionManager manager) {
    this.manager = manager;
    this.showsStatements =
        SingletonSupplier.of(
                () -> Libraries.SPRING_JDBC && TransactionConnections.areTracked(manager))
            ::obtain;
  }

  /** Makes a listener the last one, if the bean is a transaction manager or a proxy of one. */
  static void addTo(Object bean) {
    Object target =
        bean instanceof TransactionManager ? AopProxyUtils.getSingletonTarget(bean) : null;
    if (target != null) {
      addTo(target);
    } else if (bean instanceof AbstractPlatformTransactionManager manager
        // The fields of a generated subclass, such as a mock, may be uninitialized.
        && manager.getTransactionExecutionListeners() != null) {
      var _ = slotOf(manager);
      if (Libraries.SPRING_JDBC) {
        TransactionConnections.track(manager);
      }
    }
  }

  /** Also adds the listener, or moves it to the end. */
  static synchronized AtomicReference<@Nullable FencedManager> slotOf(
      AbstractPlatformTransactionManager manager) {
    // Replace the list instead of changing it, because other threads may be iterating over it.
    var listeners = new CopyOnWriteArrayList<>(manager.getTransactionExecutionListeners());
    TransactionListener own = new TransactionListener(manager);
    for (TransactionExecutionListener listener : listeners) {
      own = listener instanceof TransactionListener earlier ? earlier : own;
    }
    listeners.remove(own);
    listeners.add(own);
    manager.setTransactionExecutionListeners(listeners);
    return own.fenced;
  }

  /** Null for a savepoint, and for a transaction that runs no callbacks. */
  private static @Nullable DefaultTransactionStatus synchronizing(TransactionExecution execution) {
    return execution instanceof DefaultTransactionStatus status
            && status.isNewTransaction()
            && status.isNewSynchronization()
        ? status
        : null;
  }

  @Override
  public void beforeBegin(TransactionExecution execution) {
    ThreadLocks table = ThreadLocks.current();
    FencedManager described = fenced.get();
    if (execution.isNewTransaction()) {
      LockedTransaction.beforeBegin(table);
      if (table.fence != null && described != null) {
        table.fence.beforeBegin(described, execution);
      }
    }
  }

  @Override
  public void afterBegin(TransactionExecution execution, @Nullable Throwable failure) {
    ThreadLocks table = ThreadLocks.current();
    DefaultTransactionStatus status = synchronizing(execution);
    if (failure != null && table.fence != null) {
      table.fence.restore(execution);
    } else if (failure == null && status != null && ThreadTransaction.isOpen()) {
      try {
        LockedTransaction.afterBegin(table, status, fenced.get(), showsStatements);
      } catch (RuntimeException | Error rejected) {
        abort(status, rejected);
        throw rejected;
      }
    }
  }

  /**
   * When a listener throws, Spring resumes the suspended transaction, but leaves the new one open.
   * This rolls back a copy without the suspended resources, so that they are resumed only once.
   */
  private void abort(DefaultTransactionStatus status, Throwable failure) {
    try {
      manager.rollback(
          new DefaultTransactionStatus(
              status.getTransactionName(),
              status.getTransaction(),
              true,
              status.isNewSynchronization(),
              status.isNested(),
              status.isReadOnly(),
              status.isDebug(),
              null));
    } catch (RuntimeException rollbackFailure) {
      failure.addSuppressed(rollbackFailure);
    }
  }

  private @Nullable LockedTransaction beforeEnd(TransactionExecution execution) {
    DefaultTransactionStatus status = synchronizing(execution);
    if (status == null || !ThreadTransaction.isOpen()) {
      return null;
    }
    LockedTransaction transaction = LockedTransaction.of(ThreadLocks.current());
    transaction.beforeEnd(
        status, Libraries.SPRING_JDBC ? ConnectionReset.of(manager, status) : null);
    return transaction;
  }

  @Override
  public void beforeCommit(TransactionExecution execution) {
    LockedTransaction transaction = beforeEnd(execution);
    if (transaction != null) {
      transaction.checkCommit((DefaultTransactionStatus) execution, this::afterFlush);
    }
  }

  private void afterFlush(Runnable check) {
    if (HIBERNATE_PRESENT && manager instanceof ResourceTransactionManager resources) {
      AfterFlush.register(resources.getResourceFactory(), check);
    }
  }

  @Override
  public void beforeRollback(TransactionExecution execution) {
    LockedTransaction transaction = beforeEnd(execution);
    if (transaction != null) {
      transaction.beforeRollback();
    }
  }

  @Override
  public void afterCommit(TransactionExecution execution, @Nullable Throwable failure) {
    if (execution.isNewTransaction() && !execution.isReadOnly()) {
      if (failure != null) {
        LockedTransaction failed = LockedTransaction.of(ThreadLocks.current(), execution);
        if (failed == null || !failed.wasRejected()) {
          CommitsUnderLock.recordPossibleCommit();
        }
      } else if (synchronizing(execution) == null) {
        CommitsUnderLock.recordCommit();
      }
    }
    afterEnd(execution, failure, later -> later.afterCommit(execution, failure));
  }

  @Override
  public void afterRollback(TransactionExecution execution, @Nullable Throwable failure) {
    afterEnd(execution, failure, later -> later.afterRollback(execution, failure));
  }

  private void afterEnd(
      TransactionExecution execution,
      @Nullable Throwable failure,
      Consumer<TransactionExecutionListener> event) {
    LockedTransaction transaction = LockedTransaction.of(ThreadLocks.current(), execution);
    if (transaction != null) {
      transaction.remove();
      try {
        transaction.explainFailure(failure != null);
      } catch (RuntimeException lost) {
        // Spring skips the remaining listeners if one throws.
        manager.getTransactionExecutionListeners().stream()
            .dropWhile(it -> !it.equals(this))
            .skip(1)
            .forEach(event);
        throw lost;
      }
    }
  }
}
