package dev.holdfast.spring.fence;

import java.sql.Connection;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;

/** A transaction that a fenced call has begun. Confined to its thread. */
final class OpenTransaction implements TransactionSynchronization {

  final FencedManager manager;
  final MethodCall call;
  final DefaultTransactionStatus status;
  private final @Nullable BoundConnection boundConnection;

  /** Whether this transaction is suspended, and no other transaction has begun since. */
  boolean suspendedWithoutTransaction;

  /** Null until it has begun. Asking its holder earlier would make JPA borrow a second one. */
  @Nullable Connection connection;

  OpenTransaction(
      FencedManager manager,
      MethodCall call,
      DefaultTransactionStatus status,
      @Nullable BoundConnection bound) {
    this.manager = manager;
    this.call = call;
    this.status = status;
    this.boundConnection = bound;
  }

  void rollback() {
    if (!status.isCompleted()) {
      manager.transactionManager.rollback(status);
    }
  }

  void resumeBoundConnection() {
    if (boundConnection != null) {
      boundConnection.resume();
    }
  }

  @Override
  public void suspend() {
    suspendedWithoutTransaction = true;
  }

  /**
   * Rejects the call if it ran code with NOT_SUPPORTED propagation. Spring offers no hook for
   * binding a fenced connection before such code runs. Its statements therefore go unchecked, and
   * the call can only be rejected afterwards.
   */
  @Override
  public void resume() {
    if (suspendedWithoutTransaction) {
      call.markMayHaveCommitted();
      RuntimeException _ =
          call.rejectAsUnfenceable(
              "it suspended its transaction (NOT_SUPPORTED) on a data source that has no proxy,"
                  + " so what ran meanwhile was not checked. "
                  + call.setup.proxyAdvice().of(manager.source),
              null);
    }
  }
}
