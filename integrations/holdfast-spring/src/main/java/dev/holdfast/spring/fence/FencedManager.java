package dev.holdfast.spring.fence;

import dev.holdfast.sql.SqlReset;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Listens to one JDBC or JPA transaction manager, and tracks the open transactions of a
 * {@code @Locked(fenced = true)} call. Connection proxies normally do the fencing, that is, they
 * check the lock's fencing token before each commit. If the data source is not a proxied bean, this
 * class runs the check for work that bypasses the proxies. Thread-safe; runs on the transaction's
 * thread.
 */
final class FencedManager implements TransactionExecutionListener {

  final PlatformTransactionManager transactionManager;

  /** A proxy of the manager's data source. */
  final DataSource source;

  /** The data source that the manager has after {@link #proxyConnections}. */
  private final DataSource attachedSource;

  /**
   * Whether only a wrapper's {@code isWrapperFor} says that its connections are fenced. Cleared by
   * the first thread that sees such a connection.
   */
  volatile boolean reliesOnWrapper;

  final boolean jpa;

  /** Whether the application can use the data source without its proxy. */
  final boolean proxyBypassable;

  /** Whether the JPA provider's statements and commits bypass the proxy. */
  private final boolean providerBypassesProxy;

  /** Maps each joined transaction that is committing or rolling back to its last fenced call. */
  private final Map<TransactionExecution, FencedCall> completingCalls = new ConcurrentHashMap<>();

  FencedManager(PlatformTransactionManager transactionManager, DataSource original) {
    this.transactionManager = transactionManager;
    this.source = DataSourceProxy.of(original);
    this.jpa = !(transactionManager instanceof DataSourceTransactionManager);
    this.attachedSource = jpa ? original : source;
    this.proxyBypassable = !DataSourceProxy.isAlwaysFenced(source);
    this.reliesOnWrapper = !proxyBypassable && !(original instanceof FencedDataSource);
    this.providerBypassesProxy = jpa && proxyBypassable && !(original instanceof FencedDataSource);
  }

  void proxyConnections() {
    if (transactionManager instanceof DataSourceTransactionManager jdbc) {
      jdbc.setDataSource(source);
    } else if (proxyBypassable) {
      Jpa.proxyExposedConnections(transactionManager, ((FencedDataSource) source).unfenced());
    }
  }

  /**
   * Records the fencing tokens in the database before the method starts, if the JPA provider
   * bypasses the proxy. Such a provider can read outside a transaction without being seen. If the
   * tokens were recorded only when the first transaction begins, an earlier lock holder could still
   * commit after that read.
   *
   * @param expectsQueries whether the method may query this database outside a transaction
   */
  void beforeCall(FencedCall call, boolean expectsQueries) throws SQLException {
    if (!providerBypassesProxy || Jpa.isInTransaction(transactionManager) || routesLazily()) {
      return;
    }
    Connection bound = Jpa.boundConnection(transactionManager);
    if (bound != null) {
      FencedConnection proxy = FencedConnection.require(bound);
      try (SqlReset unused = proxy::markReleased) {
        proxy.resolveTransaction().autoCommit.prove(call);
      }
    } else if (expectsQueries) {
      try (Connection ownConnection = source.getConnection()) {
        FencedConnection.require(ownConnection).resolveTransaction().autoCommit.prove(call);
      }
    }
  }

  /** Rejects the call if the manager's data source has lost or bypasses its proxy. */
  void requireProxy(FencedCall call) throws SQLException {
    if (reliesOnWrapper) {
      // The database was down at startup, or the probe has found a fault.
      String refusal = StartupProbe.observe(source, unused -> {});
      if (refusal != null) {
        throw call.rejectAsUnfenceable(refusal, null);
      }
      reliesOnWrapper = false;
    }
    DataSource current =
        transactionManager instanceof DataSourceTransactionManager jdbc
            ? jdbc.getDataSource()
            : Jpa.dataSource(transactionManager);
    if (current != null && current != attachedSource && !DataSourceProxy.isAlwaysFenced(current)) {
      throw call.rejectAsUnfenceable(
          "its transaction manager was given another data source, which has no proxy. "
              + Fencing.PROXY_HINT,
          null);
    }
  }

  private boolean routesLazily() {
    return DataSourceProxy.isRoutingDataSource(source) && DataSourceProxy.isLazy(source);
  }

  /**
   * Records the tokens in the call's own transaction, before the call reads through {@code other},
   * the connection of its caller's suspended transaction.
   */
  void proveInOwnTransaction(FencedCall call, FencedTransaction other) throws SQLException {
    OpenTransaction openTransaction = call.openTransactions.peek();
    FencedConnection connection =
        openTransaction != null
                && openTransaction.call == call
                && openTransaction.belongsTo(this)
                && !routesLazily()
            ? connection(call)
            : null;
    if (connection != null && connection.resolveTransaction() != other) {
      connection.resolveTransaction().prove(call, SqlKind.SETTING);
    }
  }

  /** Whether the thread is in a transaction of this manager. */
  boolean isInTransaction() {
    var mandatory = new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_MANDATORY);
    // Ask for a read-only transaction. A manager that validates existing transactions rejects a
    // read-write definition if the open transaction is read-only.
    mandatory.setReadOnly(true);
    try {
      // MANDATORY never begins a transaction, so the returned status needs no commit.
      return transactionManager.getTransaction(mandatory).hasTransaction();
    } catch (IllegalTransactionStateException none) {
      return false;
    }
  }

  /** The proxy that has seen all statements of the open transaction; null if there is none. */
  @Nullable FencedConnection observedConnection() throws SQLException {
    if (providerBypassesProxy
        || !(TransactionSynchronizationManager.getResource(source)
            instanceof ConnectionHolder holder)) {
      return null;
    }
    Connection connection = holder.getConnection();
    return connection.isWrapperFor(FencedConnection.FencedProxy.class)
        ? FencedConnection.of(connection.unwrap(FencedConnection.FencedProxy.class))
        : null;
  }

  /** The connection of a finished JDBC transaction, which stays bound during its callbacks. */
  @Nullable FencedConnection completedConnection() {
    FencedConnection connection =
        !jpa
                && !TransactionSynchronizationManager.isSynchronizationActive()
                && TransactionSynchronizationManager.getResource(source)
                    instanceof ConnectionHolder holder
                && !(holder instanceof BoundConnection)
            ? FencedConnection.of(holder.getConnection())
            : null;
    return connection != null && connection.isTransactionCompleted() ? connection : null;
  }

  @Override
  public void beforeBegin(TransactionExecution transaction) {
    FencedCall call = FencedCall.current();
    if (call == null || !transaction.isNewTransaction()) {
      return;
    }
    OpenTransaction suspended = call.openTransactions.peek();
    if (suspended != null) {
      suspended.suspendedWithoutTransaction = false;
    }
    call.requireLeases();
    if (providerBypassesProxy && routesLazily()) {
      throw call.rejectAsUnfenceable(
          "its JPA provider chooses the database at a statement that Holdfast cannot see. Declare"
              + " the data source or the LocalContainerEntityManagerFactoryBean as a bean",
          null);
    }
    call.openTransactions.push(
        new OpenTransaction(
            call, (DefaultTransactionStatus) transaction, BoundConnection.suspend(source)));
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
    } else if (proxyBypassable || jpa) {
      try {
        if (proxyBypassable) {
          fenceTransaction(openTransaction);
        } else {
          requireObservedProvider(openTransaction.call);
        }
      } catch (RuntimeException | Error rejected) {
        abort(openTransaction.status, rejected);
        throw rejected;
      }
    }
  }

  /** The manager's data source has a proxy, but the JPA provider may have been given another. */
  private void requireObservedProvider(FencedCall call) {
    try {
      if (TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder
          && FencedConnection.of(holder.getConnection()) == null
          && observedConnection() == null) {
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
    FencedConnection connection = connection(openTransaction.call);
    if (connection == null) {
      return;
    }
    // Rebind the non-transactional connection when this connection is released, because Spring has
    // no callback after it has unbound a transaction's connection.
    connection.onRelease(openTransaction::resumeBoundConnection);
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(openTransaction);
    }
    if (providerBypassesProxy) {
      try {
        if (openTransaction.status.isReadOnly()) {
          connection.markReadOnly();
        }
        connection
            .resolveTransaction()
            .beforeStatement(
                openTransaction.status.isReadOnly() ? SqlKind.FUNCTION_CALL : SqlKind.WRITE);
      } catch (SQLException error) {
        throw Fencing.translate("Record the fencing token", error);
      }
    }
  }

  private @Nullable FencedConnection connection(FencedCall call) {
    FencedConnection connection =
        TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder
            ? FencedConnection.of(holder.getConnection())
            : null;
    if (connection == null && providerBypassesProxy) {
      throw call.rejectAsUnfenceable("its JpaDialect does not expose the JDBC connection", null);
    }
    return connection;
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
      transactionManager.rollback(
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
    FencedConnection connection = providerBypassesProxy ? connection(openTransaction.call) : null;
    if (connection != null) {
      flushAndCheck(openTransaction.status, () -> connection.resolveTransaction().beforeCommit());
    }
  }

  private void flushAndCheck(DefaultTransactionStatus status, FencedCall.SqlAction check) {
    if (jpa && !status.isReadOnly() && Jpa.flushesAutomatically(transactionManager)) {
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
    JoinedTransaction joined = startCompleting(transaction);
    if (joined != null) {
      try {
        joined.lastJoinedCall().requireLeases();
      } catch (RuntimeException ignored) {
        // Let the rollback proceed. The call has remembered this exception, and finishCompleting
        // throws it if the rollback fails.
      }
    }
  }

  /**
   * Returns the transaction if a fenced call has joined it, and remembers that call for {@link
   * #finishCompleting}.
   */
  private @Nullable JoinedTransaction startCompleting(TransactionExecution transaction) {
    JoinedTransaction joined = transaction.isNewTransaction() ? JoinedTransaction.current() : null;
    if (joined == null || joined.manager.source != source) {
      return null;
    }
    completingCalls.put(transaction, joined.lastJoinedCall());
    return joined;
  }

  /**
   * If the commit or rollback failed and a joined call was rejected, throws the rejection. The
   * failure may only mean that the database ended the session while this process was paused, so the
   * caller should see the lost lock instead.
   */
  private void finishCompleting(TransactionExecution transaction, @Nullable Throwable failure) {
    FencedCall joinedCall = completingCalls.remove(transaction);
    if (joinedCall != null && failure != null) {
      joinedCall.throwIfCallChainRejected();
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

  private static @Nullable OpenTransaction find(TransactionExecution transaction) {
    FencedCall call = FencedCall.current();
    return call == null
        ? null
        : call.openTransactions.stream()
            .filter(it -> it.status == transaction)
            .findAny()
            .orElse(null);
  }

  /** A transaction that a fenced call has begun. Confined to its thread. */
  final class OpenTransaction implements TransactionSynchronization {

    final FencedCall call;
    private final DefaultTransactionStatus status;
    private final @Nullable BoundConnection boundConnection;

    /** Whether this transaction is suspended, and no other transaction has begun since. */
    private boolean suspendedWithoutTransaction;

    private OpenTransaction(
        FencedCall call, DefaultTransactionStatus status, @Nullable BoundConnection bound) {
      this.call = call;
      this.status = status;
      this.boundConnection = bound;
    }

    private boolean belongsTo(FencedManager other) {
      return other == FencedManager.this;
    }

    void rollback() {
      if (!status.isCompleted()) {
        transactionManager.rollback(status);
      }
    }

    private void resumeBoundConnection() {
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
        RuntimeException unused =
            call.rejectAsUnfenceable(
                "it suspended its transaction (NOT_SUPPORTED) on a data source that has no proxy,"
                    + " so what ran meanwhile was not checked. "
                    + Fencing.PROXY_HINT,
                null);
      }
    }
  }
}
