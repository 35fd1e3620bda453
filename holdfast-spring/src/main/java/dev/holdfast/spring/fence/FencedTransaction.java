package dev.holdfast.spring.fence;

import javax.sql.DataSource;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;

/** A transaction that has passed its token check, until it ends. Confined to its thread. */
record FencedTransaction(
    FencedDatabase database, Fence fence, TransactionStatus status, ConnectionHolder connection)
    implements TransactionSynchronization {

  boolean locksRowsIn(DataSource source) {
    return !status.isReadOnly() && database.source().equals(source);
  }

  void checkBeforeCommit() {
    fence.requireNoGap();
    if (status.isReadOnly()) {
      database.table().endReadOnly(fence);
    } else if (!status.isRollbackOnly()) {
      if (database.usesJpa() && Jpa.flushesAutomatically(database.manager())) {
        // JPA would flush inside the commit, after the lease check, and a flush can block for long.
        status.flush();
      }
      // The row lock is gone if the method has caught a deadlock or run DDL on MariaDB.
      fence.chain.forEach(database.table()::check);
    }
    fence.chain.forEach(Fence::requireLease);
    if (!status.isReadOnly()) {
      fence.chain.forEach(Fence::committing);
    }
  }

  void rollback() {
    database.manager().rollback(status);
  }

  /** First, because the application's callbacks may begin the next transaction. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void suspend() {
    fence.suspended();
  }

  @Override
  public void resume() {
    fence.resumed();
  }

  @Override
  public void afterCommit() {
    finish();
    if (!status.isReadOnly()) {
      fence.chain.forEach(it -> it.claimed.add(database.source()));
    }
  }

  @Override
  public void afterCompletion(int outcome) {
    finish();
  }

  private void finish() {
    if (fence.open.remove(this)) {
      AutoCommitBarrier.replaceFinished(database.source(), fence);
    }
  }
}
