package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.guard.fence.statement.SqlKind;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tracks the transactions that fenced calls begin or join on one {@link FencedManager}. If their
 * work bypasses the connection proxies, it also runs the check. Thread-safe; runs on the
 * transaction's thread.
 */
final class ManagerListener implements TransactionExecutionListener {

  final FencedManager manager;

  /**
   * The last fenced call of each transaction that is committing or rolling back, if no method
   * around that transaction would translate its failure.
   */
  private final Map<TransactionExecution, MethodCall> completingCalls = new ConcurrentHashMap<>();

  ManagerListener(FencedManager manager) {
    this.manager = manager;
  }

  @Override
  public void beforeBegin(TransactionExecution transaction) {
    MethodCall call = MethodCall.current();
    if (call == null || !transaction.isNewTransaction()) {
      return;
    }
    OpenTransaction suspended = call.openTransactions.peek();
    if (suspended != null) {
      suspended.suspendedWithoutTransaction = false;
    }
    if (!call.isHold) {
      // Under a hold, this transaction may be that of the helper that unlocks.
      call.requireLeases();
    }
    if (manager.providerBypassesProxy && manager.routesLazily()) {
      throw call.rejectAsUnfenceable(
          "its JPA provider chooses the database at a statement that Holdfast cannot see. Declare"
              + " the LocalContainerEntityManagerFactoryBean as a bean, or let the data source get"
              + " a proxy. "
              + call.setup.proxyAdvice().of(manager.source),
          null);
    }
    call.openTransactions.push(
        new OpenTransaction(
            manager,
            call,
            (DefaultTransactionStatus) transaction,
            BoundConnection.suspend(manager.source)));
  }

  @Override
  public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
    OpenTransaction openTransaction = find(transaction);
    if (openTransaction == null) {
      return;
    }
    if (failure != null) {
      openTransaction.call.openTransactions.remove(openTransaction);
      openTransaction.resumeBoundConnection();
    } else {
      try {
        if (manager.proxyBypassable) {
          fenceTransaction(openTransaction);
        } else if (manager.jpa) {
          requireObservedProvider(openTransaction.call);
        }
        openTransaction.connection = manager.transactionsConnection();
      } catch (RuntimeException | Error rejected) {
        abort(openTransaction.status, rejected);
        throw rejected;
      }
    }
  }

  /** The manager's data source has a proxy, but the JPA provider may have been given another. */
  private void requireObservedProvider(MethodCall call) {
    try {
      if (TransactionSynchronizationManager.getResource(manager.source)
              instanceof ConnectionHolder holder
          && FencedConnection.of(holder.getConnection()) == null
          && manager.observedConnection() == null) {
        throw call.rejectAsUnfenceable(
            "its JPA provider uses a connection that has no proxy. Give the entity manager factory"
                + " the same data source bean as its transaction manager",
            null);
      }
    } catch (SQLException error) {
      throw Fencing.translate("Inspect the transaction's connection", error);
    }
  }

  private void fenceTransaction(OpenTransaction openTransaction) {
    FencedConnection connection = manager.connection(openTransaction.call);
    if (connection == null) {
      return;
    }
    // Rebind the non-transactional connection when this connection is released, because Spring has
    // no callback after it has unbound a transaction's connection.
    connection.onRelease(openTransaction::resumeBoundConnection);
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(openTransaction);
    }
    if (manager.providerBypassesProxy) {
      try {
        if (openTransaction.status.isReadOnly()) {
          connection.tracked().markReadOnly();
        }
        connection.resolve().markBypassed();
        connection
            .resolve()
            .statements
            .admit(openTransaction.status.isReadOnly() ? SqlKind.FUNCTION_CALL : SqlKind.WRITE);
      } catch (SQLException error) {
        throw Fencing.translate("Record the fencing token", error);
      }
    }
  }

  /**
   * Rolls back a transaction whose start was rejected. When a listener throws, Spring resumes the
   * suspended outer transaction, if any, but leaves the new one open. This method rolls back a copy
   * of the status without the suspended resources, so that Spring does not resume them a second
   * time.
   */
  private void abort(DefaultTransactionStatus status, Throwable failure) {
    untrack(status);
    try {
      manager.transactionManager.rollback(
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

  /** Must not throw {@code TransactionException}, because Spring would then skip the rollback. */
  @Override
  public void beforeCommit(TransactionExecution transaction) {
    JoinedTransaction joined = startCompleting(transaction);
    if (transaction.isNewTransaction()) {
      JoinedTransaction.markCommitting();
    }
    if (joined != null && !transaction.isRollbackOnly()) {
      // Check the joined calls now. The connection proxy would check them during the commit, but
      // JPA would then wrap the exception in one of its own.
      joined.lastJoinedCall().requireLeases();
      flushAndCheck((DefaultTransactionStatus) transaction, joined::checkTokens);
    }
    OpenTransaction openTransaction = find(transaction);
    if (openTransaction == null || openTransaction.status.isRollbackOnly()) {
      return;
    }
    openTransaction.call.requireLeases();
    openTransaction.call.markReachedCommit();
    FencedConnection connection =
        manager.providerBypassesProxy ? manager.connection(openTransaction.call) : null;
    if (connection != null) {
      flushAndCheck(
          openTransaction.status, () -> connection.resolve().transaction().checks.beforeCommit());
    }
  }

  private void flushAndCheck(DefaultTransactionStatus status, FencedCall.SqlAction check) {
    if (manager.jpa
        && !status.isReadOnly()
        && Jpa.flushesAutomatically(manager.transactionManager)) {
      // Flush before the check. Otherwise JPA would flush inside the commit, after the check, and
      // the lease could expire while that flush blocks.
      status.flush();
    }
    try {
      check.run();
    } catch (SQLException error) {
      throw Fencing.translate("Check the fencing token", error);
    }
  }

  @Override
  public void beforeRollback(TransactionExecution transaction) {
    startCompleting(transaction);
    MethodCall call = completingCalls.get(transaction);
    if (call != null) {
      try {
        call.requireLeases();
      } catch (RuntimeException ignored) {
        // Let the rollback proceed. The call has remembered this exception, and finishCompleting
        // throws it if the rollback fails.
      }
    }
  }

  /**
   * Returns the transaction if a fenced call has joined it, and remembers that call, or that of a
   * hold, for {@link #finishCompleting}.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private @Nullable JoinedTransaction startCompleting(TransactionExecution transaction) {
    JoinedTransaction joined = transaction.isNewTransaction() ? JoinedTransaction.current() : null;
    if (joined == null || joined.manager.source != manager.source) {
      OpenTransaction open = HoldFence.isActive() ? find(transaction) : null;
      if (open != null) {
        completingCalls.put(transaction, open.call);
      }
      return null;
    }
    completingCalls.put(transaction, joined.lastJoinedCall());
    return joined;
  }

  /**
   * If the commit or rollback failed and the remembered call was rejected, throws the rejection.
   * The failure may only mean that the database ended the session while this process was paused, so
   * the caller should see the lost lock instead.
   */
  private void finishCompleting(TransactionExecution transaction, @Nullable Throwable failure) {
    MethodCall call = completingCalls.remove(transaction);
    if (call != null && failure != null) {
      call.throwIfCallChainRejected();
    }
  }

  @Override
  public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
    OpenTransaction openTransaction = untrack(transaction);
    finishCompleting(transaction, failure);
    if (openTransaction != null && failure != null) {
      // If the commit failed because the call was rejected, JPA has wrapped that exception. Throw
      // it unwrapped, so that the method can catch it by its type.
      openTransaction.call.throwIfCallChainRejected();
    }
  }

  @Override
  public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
    untrack(transaction);
    finishCompleting(transaction, failure);
  }

  private static @Nullable OpenTransaction untrack(TransactionExecution transaction) {
    OpenTransaction openTransaction = find(transaction);
    if (openTransaction != null) {
      openTransaction.call.openTransactions.remove(openTransaction);
    }
    return openTransaction;
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private static @Nullable OpenTransaction find(TransactionExecution transaction) {
    MethodCall call = MethodCall.current();
    return call == null
        ? null
        : call.openTransactions.stream()
            .filter(it -> it.status == transaction)
            .findAny()
            .orElse(null);
  }
}
