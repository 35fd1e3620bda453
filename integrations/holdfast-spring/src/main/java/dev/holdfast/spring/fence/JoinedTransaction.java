package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.proxy.FencedConnection;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * An outer transaction joined by one or more {@code @Locked(fenced = true)} methods. It keeps their
 * locks until it ends. Its later statements and its commit are still fenced after those methods
 * have returned. Confined to the transaction's thread.
 */
final class JoinedTransaction implements TransactionSynchronization {

  private static final ThreadLocal<@Nullable JoinedTransaction> INNERMOST = new ThreadLocal<>();

  /** Marks a transaction whose commit has begun. Spring offers no way to query that. */
  private static final TransactionSynchronization COMMITTING = new TransactionSynchronization() {};

  final FencedManager manager;
  private final FencedConnection connection;

  /** The joined transaction that this one has suspended. */
  private final @Nullable JoinedTransaction enclosing = INNERMOST.get();

  /** The last call that has joined. Its call chain includes the earlier ones. */
  private @Nullable MethodCall lastJoinedCall;

  private JoinedTransaction(FencedManager manager, FencedConnection connection) {
    this.manager = manager;
    this.connection = connection;
  }

  /** The thread's current transaction, if a call has joined it. */
  static @Nullable JoinedTransaction current() {
    JoinedTransaction joined = INNERMOST.get();
    return joined != null
            && TransactionSynchronizationManager.isSynchronizationActive()
            && TransactionSynchronizationManager.getSynchronizations().contains(joined)
        ? joined
        : null;
  }

  static void markCommitting() {
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(COMMITTING);
    }
  }

  /** Whether it is too late to join the thread's current transaction, which must be open. */
  static boolean isCommitting() {
    return TransactionSynchronizationManager.getSynchronizations().contains(COMMITTING);
  }

  /** The last call to join one of the thread's open transactions, including suspended ones. */
  static @Nullable MethodCall lastCallOnThread() {
    JoinedTransaction joined = INNERMOST.get();
    return joined == null ? null : joined.lastJoinedCall;
  }

  /**
   * Returns the thread's current transaction, so that a call with a new lock can {@link #join} it.
   *
   * @throws dev.holdfast.spring.LockedDeclarationException if joining would not be safe
   */
  static JoinedTransaction requireJoinable(Fencing.Setup setup, String methodName) {
    try {
      JoinedTransaction joined = current();
      JoinedTransaction transaction = joined == null ? find(setup, methodName) : joined;
      String refusal = transaction.reasonNotToJoin();
      if (refusal != null) {
        throw FencedMethod.unfenceableError(methodName, refusal);
      }
      return transaction;
    } catch (SQLException error) {
      throw Fencing.translate("Inspect the caller's transaction", error);
    }
  }

  private static JoinedTransaction find(Fencing.Setup setup, String methodName)
      throws SQLException {
    List<FencedManager> active = new ArrayList<>(setup.managers());
    active.removeIf(manager -> !manager.isInTransaction());
    if (active.stream().map(manager -> manager.source).distinct().count() != 1) {
      throw FencedMethod.unfenceableError(
          methodName,
          "its caller must be in the transaction of exactly one JDBC or JPA transaction manager."
              + " Acquire the lock around the caller's transactions");
    }
    FencedManager manager = active.get(0);
    FencedConnection connection = manager.observedConnection();
    if (connection == null) {
      throw FencedMethod.unfenceableError(
          methodName,
          "its caller's transaction uses a data source that has no proxy, so it may have read stale"
              + " data unnoticed. "
              + setup.proxyAdvice().of(manager.source));
    }
    return new JoinedTransaction(manager, connection);
  }

  private @Nullable String reasonNotToJoin() throws SQLException {
    if (!connection.tracked().transaction().hasRunStatements()) {
      return null;
    }
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      return "its caller's read-only transaction has already run a statement, and cannot record a"
          + " fencing token. Acquire the lock before that statement";
    }
    return connection.target.getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED
        ? "its caller's transaction has already run a statement at REPEATABLE READ or SERIALIZABLE,"
            + " so its snapshot may be older than the lock. If the thread held the lock before, move"
            + " that statement into the fenced call. "
            + Snapshots.ADVICE
            + ". In a @Transactional test, add holdfast-spring-boot-starter-test"
        : null;
  }

  /** Adds the call to this transaction, so that the commit also checks the call's token. */
  void join(MethodCall call) {
    try {
      connection.resolve().transaction().join(call);
    } catch (SQLException error) {
      throw Fencing.translate("Join the caller's transaction", error);
    }
    if (lastJoinedCall == null) {
      TransactionSynchronizationManager.registerSynchronization(this);
      INNERMOST.set(this);
    }
    lastJoinedCall = call;
  }

  /** Must not be called before {@link #join}. */
  MethodCall lastJoinedCall() {
    return Objects.requireNonNull(lastJoinedCall);
  }

  void checkTokens() throws SQLException {
    connection.resolve().transaction().checks.beforeCommit();
  }

  @Override
  public void afterCompletion(int status) {
    INNERMOST.set(enclosing);
  }
}
