package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.sql.SqlReset;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A JDBC or JPA transaction manager, and how its connections reach the fencing proxies.
 * Thread-safe.
 */
public final class FencedManager {

  /** Finds the field in which a manager's listener has its description. */
  public interface Slots {
    AtomicReference<@Nullable FencedManager> of(AbstractPlatformTransactionManager manager);
  }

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
  final boolean providerBypassesProxy;

  final DefaultSource defaultSource;

  FencedManager(PlatformTransactionManager transactionManager, DataSource original) {
    this.transactionManager = transactionManager;
    this.source = DataSourceProxy.of(original);
    this.defaultSource = new DefaultSource(source);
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
  void beforeCall(MethodCall call, boolean expectsQueries) throws SQLException {
    if (!providerBypassesProxy || Jpa.isInTransaction(transactionManager) || routesLazily()) {
      return;
    }
    Connection bound = Jpa.boundConnection(transactionManager);
    if (bound != null) {
      FencedConnection proxy = FencedConnection.require(bound);
      try (SqlReset _ = proxy::markReleased) {
        proxy.resolve().markBypassed();
        proxy.resolve().autoCommit.prove(call);
      }
    } else if (expectsQueries) {
      try (Connection ownConnection = source.getConnection()) {
        FencedConnection.require(ownConnection).resolve().autoCommit.prove(call);
      }
    }
  }

  /** Rejects the call if the manager's data source has lost or bypasses its proxy. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private void requireProxy(MethodCall call) throws SQLException {
    if (reliesOnWrapper) {
      // The database was down at startup, or the probe has found a fault.
      String refusal = StartupProbe.observe(source, _ -> {});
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
              + call.setup.proxyAdvice().of(current),
          null);
    }
  }

  boolean routesLazily() {
    return DataSourceProxy.isRoutingDataSource(source) && DataSourceProxy.isLazy(source);
  }

  /**
   * Records the tokens in the call's own transaction, before the call reads through {@code other},
   * the connection of its caller's suspended transaction.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void proveInOwnTransaction(MethodCall call, TrackedConnection other) throws SQLException {
    TransactionProtection open = call.thread.transactions.peek();
    TransactionProtection.Begun begun = open == null ? null : open.begun;
    FencedConnection connection =
        begun != null && begun.call() == call && begun.manager() == this && !routesLazily()
            ? connection(call)
            : null;
    if (connection != null && connection.resolve() != other) {
      connection.resolve().transaction().opener.prove(call, SqlKind.SETTING);
    }
  }

  /**
   * Makes sure that a transaction which has just begun under the call is fenced.
   *
   * @param onRelease runs when it releases a connection that only this manager has fenced. Spring
   *     has no callback after it has unbound that connection
   */
  void afterBegin(MethodCall call, boolean readOnly, Runnable onRelease) {
    FencedConnection connection = proxyBypassable ? connection(call) : null;
    if (connection != null) {
      connection.onRelease(onRelease);
    }
    if (connection != null && providerBypassesProxy) {
      if (readOnly) {
        connection.tracked().markReadOnly();
      }
      Fencing.run(
          "Record the fencing token",
          () -> {
            connection.resolve().markBypassed();
            connection.resolve().statements.admit(readOnly ? SqlKind.FUNCTION_CALL : SqlKind.WRITE);
          });
    } else if (jpa && !proxyBypassable) {
      Fencing.run("Inspect the transaction's connection", () -> requireObservedProvider(call));
    }
  }

  /** The manager's data source has a proxy, but the JPA provider may have been given another. */
  private void requireObservedProvider(MethodCall call) throws SQLException {
    if (TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder
        && FencedConnection.of(holder.getConnection()) == null
        && observedConnection() == null) {
      throw call.rejectAsUnfenceable(
          "its JPA provider uses a connection that has no proxy. Give the entity manager factory"
              + " the same data source bean as its transaction manager",
          null);
    }
  }

  /** JPA would otherwise flush after the check, and the lease could expire while that blocks. */
  void flushAndCheck(DefaultTransactionStatus status, FencedCall.SqlAction check) {
    if (jpa && !status.isReadOnly() && Jpa.flushesAutomatically(transactionManager)) {
      status.flush();
    }
    Fencing.run("Check the fencing token", check);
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
    return proxyIn(transactionsConnection());
  }

  /** The connection of the open transaction, unless its statements bypass the proxy. */
  @Nullable Connection transactionsConnection() {
    return !providerBypassesProxy
            && TransactionSynchronizationManager.getResource(source)
                instanceof ConnectionHolder holder
            && !(holder instanceof BoundConnection)
            && holder.getConnectionHandle() != null
        ? holder.getConnection()
        : null;
  }

  static @Nullable FencedConnection proxyIn(@Nullable Connection connection) throws SQLException {
    return connection != null && connection.isWrapperFor(FencedConnection.FencedProxy.class)
        ? FencedConnection.of(connection.unwrap(FencedConnection.FencedProxy.class))
        : null;
  }

  /** Requires the proxy, and commits what earlier callbacks of a finished transaction wrote. */
  void prepare(MethodCall call) throws SQLException {
    requireProxy(call);
    TrackedConnection completed =
        TransactionSynchronizationManager.isSynchronizationActive() ? null : completing();
    if (completed != null) {
      completed.transaction().end.commitPending();
    }
  }

  /** The connection that Spring will commit after the completion callbacks that are running. */
  @Nullable TrackedConnection completing() {
    try {
      FencedConnection bound = jpa ? null : observedConnection();
      return bound != null && bound.isTransactionCompleted() ? bound.tracked() : null;
    } catch (SQLException closed) {
      return null;
    }
  }

  @Nullable FencedConnection connection(MethodCall call) {
    FencedConnection connection =
        TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder
            ? FencedConnection.of(holder.getConnection())
            : null;
    if (connection == null && providerBypassesProxy) {
      throw call.rejectAsUnfenceable("its JpaDialect does not expose the JDBC connection", null);
    }
    return connection;
  }
}
