package dev.holdfast.spring.fence;

import dev.holdfast.spring.LockedDeclarationException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Listens to one JDBC or JPA transaction manager and fences the transactions that begin inside a
 * fenced call. Savepoints need nothing: the check precedes them. Runs on the transaction's thread.
 */
record FencedDatabase(
    Fencing fencing, PlatformTransactionManager manager, DataSource source, GuardTable table)
    implements TransactionExecutionListener {

  boolean usesJpa() {
    return !(manager instanceof DataSourceTransactionManager);
  }

  @Override
  public void beforeBegin(TransactionExecution transaction) {
    Fence fence = fencing.current();
    if (fence == null || !transaction.isNewTransaction()) {
      return;
    }
    fence.covered(() -> hasSuspendedAnother(transaction));
    fence.chain.forEach(Fence::requireLease);
    AutoCommitBarrier.remove(source);
    if (TransactionSynchronizationManager.hasResource(source)) {
      throw fence.refusal("it nests two transaction managers on one data source. Use only one");
    }
    if (transaction.isReadOnly()) {
      claim(fence);
    } else if (fence.open.stream().anyMatch(open -> open.locksRowsIn(source))) {
      throw selfDeadlock(fence);
    } else {
      table.initialize();
    }
  }

  /** False inside a NOT_SUPPORTED scope. Spring records the difference only in a private field. */
  private static boolean hasSuspendedAnother(TransactionExecution transaction) {
    Object suspended = ((DefaultTransactionStatus) transaction).getSuspendedResources();
    return suspended != null
        && Boolean.TRUE.equals(new DirectFieldAccessor(suspended).getPropertyValue("wasActive"));
  }

  /**
   * Commits the tokens in a transaction of their own, ahead of reads that cannot lock the guard
   * rows. Otherwise an earlier holder could commit between such a read and a write based on it.
   */
  void claim(Fence fence) {
    List<Fence> unclaimed = new ArrayList<>(fence.chain);
    unclaimed.removeIf(it -> it.claimed.contains(source));
    fence.open.stream()
        .filter(open -> open.locksRowsIn(source))
        .forEach(open -> unclaimed.removeAll(open.fence().chain));
    if (unclaimed.isEmpty()) {
      return;
    }
    boolean barrier = AutoCommitBarrier.remove(source);
    try {
      table.initialize();
      // Not the application's manager: JPA would flush a request-scoped persistence context.
      new TransactionTemplate(new DataSourceTransactionManager(source))
          .executeWithoutResult(status -> lockRows(fence, unclaimed));
      unclaimed.forEach(it -> it.claimed.add(source));
    } finally {
      if (barrier) {
        AutoCommitBarrier.install(source, fence);
      }
    }
  }

  @Override
  public void afterBegin(TransactionExecution transaction, @Nullable Throwable beginFailure) {
    Fence fence = fencing.current();
    if (fence == null || beginFailure != null || !transaction.isNewTransaction()) {
      return;
    }
    DefaultTransactionStatus status = (DefaultTransactionStatus) transaction;
    try {
      if (!(TransactionSynchronizationManager.getResource(source)
          instanceof ConnectionHolder holder)) {
        throw fence.refusal("its JpaDialect does not expose the JDBC connection");
      }
      AutoCommitBarrier.restoreAfterTransactions(fence);
      if (status.isReadOnly()) {
        table.beginReadOnly(fence);
      } else {
        lockRows(fence, fence.chain);
      }
      FencedTransaction fenced = new FencedTransaction(this, fence, status, holder);
      TransactionSynchronizationManager.registerSynchronization(fenced);
      fence.open.push(fenced);
      fence.chain.forEach(Fence::transactionBegun);
    } catch (RuntimeException | Error failure) {
      abort(status, failure);
      throw failure;
    }
  }

  private void lockRows(Fence fence, List<Fence> fences) {
    for (FencedTransaction open : fence.open) {
      if (!open.status().isReadOnly()
          && !Collections.disjoint(open.fence().chain, fences)
          && table.isSharedWith(open.connection().getConnection())) {
        throw selfDeadlock(fence);
      }
    }
    fences.forEach(table::check);
    // The check may have waited for longer than the lease, or found its row cleaned up.
    fences.forEach(Fence::requireLease);
  }

  private static LockedDeclarationException selfDeadlock(Fence fence) {
    return fence.refusal(
        "it begins a second transaction (REQUIRES_NEW) in a database where its first has locked"
            + " the guard row, and would wait for itself. Run them one after the other, or use"
            + " REQUIRED or NESTED");
  }

  /**
   * When a listener throws, Spring resumes the suspended scope but leaves the new transaction open.
   * The copy rolls it back without resuming that scope a second time.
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

  /** Runs after all synchronizations. Spring rolls back if it throws. */
  @Override
  public void beforeCommit(TransactionExecution transaction) {
    Fence fence = fencing.current();
    if (fence != null) {
      fence.open.stream()
          .filter(open -> open.status() == transaction)
          .findAny()
          .ifPresent(FencedTransaction::checkBeforeCommit);
    }
  }
}
