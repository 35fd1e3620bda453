package dev.holdfast.spring.held;

import dev.holdfast.LockLostException;
import dev.holdfast.spring.fence.TransactionWatch;
import dev.holdfast.spring.support.Libraries;
import dev.holdfast.spring.support.ThreadTransaction;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Checks a transaction's {@link KeptLocks} as the last step before its commit, and records its
 * outcome. A synchronization cannot do that: Spring runs those of equal order as they were
 * registered, and skips one that another's {@code beforeCommit} has registered. Thread-safe; runs
 * on the transaction's thread. Needs spring-tx.
 */
final class CommitListener implements TransactionExecutionListener {

  private static final boolean HIBERNATE_PRESENT =
      Libraries.hasClass("org.hibernate.Transaction")
          && Libraries.hasClass("org.springframework.orm.jpa.EntityManagerHolder");

  private final AbstractPlatformTransactionManager manager;
  private final boolean fencesLocks;

  /** Failures of a check inside JPA's commit, until that has ended. */
  private final Map<TransactionExecution, LockLostException> wrappedFailures =
      Collections.synchronizedMap(new WeakHashMap<>());

  private CommitListener(AbstractPlatformTransactionManager manager, boolean fencesLocks) {
    this.manager = manager;
    this.fencesLocks = fencesLocks;
  }

  /** Makes a listener the last one, if the bean is a transaction manager or a proxy of one. */
  static void addTo(Object bean, boolean fencesLocks) {
    Object target =
        bean instanceof TransactionManager ? AopProxyUtils.getSingletonTarget(bean) : null;
    if (target != null) {
      addTo(target, fencesLocks);
    } else if (bean instanceof AbstractPlatformTransactionManager manager
        // The fields of a generated subclass, such as a mock, may be uninitialized.
        && manager.getTransactionExecutionListeners() != null) {
      List<TransactionExecutionListener> listeners =
          new CopyOnWriteArrayList<>(manager.getTransactionExecutionListeners());
      listeners.removeIf(CommitListener.class::isInstance);
      listeners.add(new CommitListener(manager, fencesLocks));
      manager.setTransactionExecutionListeners(listeners);
    }
  }

  /** The fence's own listener may be added only by the first lock, inside this transaction. */
  @Override
  public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
    if (fencesLocks
        && failure == null
        && runsCallbacks(transaction)
        && ThreadTransaction.isOpen()) {
      var _ = TransactionWatch.register();
    }
  }

  @Override
  public void beforeCommit(TransactionExecution transaction) {
    if (!transaction.isNewTransaction()) {
      return;
    }
    if (!transaction.isReadOnly() && runsCallbacks(transaction) && ThreadTransaction.isOpen()) {
      TransactionSynchronizationManager.registerSynchronization(new CommitRecorder());
    }
    KeptLocks locks = KeptLocks.findInOpenTransaction();
    if (locks == null) {
      return;
    }
    locks.checkBeforeCommit();
    if (HIBERNATE_PRESENT && manager instanceof ResourceTransactionManager resources) {
      // JPA flushes inside its commit, and the flush can wait for a row until the lease has ended.
      AfterFlush.register(
          resources.getResourceFactory(),
          () -> {
            try {
              locks.checkBeforeCommit();
            } catch (LockLostException lost) {
              wrappedFailures.put(transaction, lost);
              throw lost;
            }
          });
    }
  }

  @Override
  public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
    if (!transaction.isNewTransaction()) {
      return;
    }
    KeptLocks.onOutcomeSeen();
    if (failure != null) {
      throwUnwrapped(transaction, later -> later.afterCommit(transaction, failure));
    }
    if (transaction.isReadOnly()) {
      return;
    }
    if (failure != null) {
      CommitsUnderLock.recordPossibleCommit();
    } else if (!runsCallbacks(transaction)) {
      CommitsUnderLock.recordCommit();
    }
  }

  /** If so, a {@link CommitRecorder} notes the commit, before a callback can take a lock. */
  private static boolean runsCallbacks(TransactionExecution transaction) {
    return transaction instanceof DefaultTransactionStatus status && status.isNewSynchronization();
  }

  @Override
  public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
    if (transaction.isNewTransaction()) {
      KeptLocks.onOutcomeSeen();
      throwUnwrapped(transaction, later -> later.afterRollback(transaction, failure));
    }
  }

  /** Replaces JPA's exception, so that the caller can catch a lost lock by its type. */
  private void throwUnwrapped(
      TransactionExecution transaction, Consumer<TransactionExecutionListener> event) {
    LockLostException lost = wrappedFailures.remove(transaction);
    if (lost != null) {
      // Spring skips the remaining listeners if one throws.
      manager.getTransactionExecutionListeners().stream()
          .dropWhile(it -> !(it instanceof CommitListener))
          .skip(1)
          .forEach(event);
      throw lost;
    }
  }

  /** Spring calls a listener after the after-commit callbacks, which can report a loss too. */
  private static final class CommitRecorder implements TransactionSynchronization, PriorityOrdered {

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
      CommitsUnderLock.recordCommit();
      KeptLocks locks = KeptLocks.findInOpenTransaction();
      if (locks != null) {
        KeptLeases.afterCommit(locks);
      }
    }
  }
}
