package dev.holdfast.guard.fence.call;

import dev.holdfast.LockLostException;
import dev.holdfast.guard.fence.lease.CommitGuard;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.guard.fence.statement.Execution;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.Trait;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * What the innermost proxy knows about its connection across transactions, and what it does for the
 * connection's JDBC methods. Like the connection, it is used by one thread at a time.
 */
public final class TrackedConnection implements CommitGuard.Tracker {

  /** How auto-commit came to be off. */
  private enum Begin {
    UNSEEN,
    /** The application has turned it off, but it was already off. */
    ANNOUNCED,
    /** It was turned off through the proxy, which will then see the commit too. */
    SEEN
  }

  public final Connection target;
  public final DataSource source;
  public final Framework framework;
  public final AutoCommit autoCommit;
  public final CommitGuard guard;
  public final StatementAdmission statements = new StatementAdmission(this);
  public final UnseenWrites unseenWrites = new UnseenWrites(this);
  public final DirectLoan loan = new DirectLoan(this);
  public final CommitByReset commitByReset = new CommitByReset(this);

  private FencedTransaction transaction = new FencedTransaction(this);
  private Begin begin = Begin.UNSEEN;

  /** The call that has borrowed the connection itself. It fences it on any thread. */
  private volatile @Nullable FencedCall borrower;

  /** The call whose {@link FencedCall#connections} contains this connection. */
  private @Nullable FencedCall trackingCall;

  /** Whether a JPA provider bypasses the proxy, so that a listener runs the check. */
  private boolean bypassed;

  /** Whether the application, rather than the pool, has set the read-only flag. */
  private boolean readOnly;

  /** The lazy data source that has chosen this connection for a read-only transaction. */
  private @Nullable DataSource router;

  /** Whether the last fence on this connection has found a primary. */
  private boolean onPrimary;

  /** Null until it is needed. */
  private @Nullable SqlDialect dialect;

  public TrackedConnection(Connection target, DataSource source, Framework framework) {
    this.target = target;
    this.source = source;
    this.framework = framework;
    this.autoCommit = new AutoCommit(this);
    this.guard = new CommitGuard(target, source, this);
  }

  /** The open transaction. Ask again after any step that may have ended it. */
  public FencedTransaction transaction() {
    return transaction;
  }

  void replaceTransaction() {
    loan.onReplaced(transaction);
    transaction = new FencedTransaction(this);
  }

  @Override
  public SqlDialect dialect() throws SQLException {
    if (dialect == null) {
      dialect = SqlDialect.of(target);
    }
    return dialect;
  }

  /** Does not ask the connection, which may be broken. */
  boolean driverMayReplay() {
    return dialect != null && dialect.has(Trait.DRIVER_REPLAYS);
  }

  /** The call that is using this connection, if any. */
  @Nullable FencedCall runningCall() {
    FencedCall own = borrower;
    return own == null ? ThreadCalls.method() : own;
  }

  /** The call that fences this connection's next statement, if any. */
  public @Nullable FencedCall currentCall() {
    FencedCall running = runningCall();
    FencedCall joined = transaction.joinedCall();
    return joined != null && (running == null || joined.callChain.includes(running))
        ? joined
        : running;
  }

  /** Called with the call that has borrowed the connection, and with null at its end. */
  public void setBorrower(@Nullable FencedCall call) {
    borrower = call;
  }

  public boolean isBorrowed() {
    return borrower != null;
  }

  public void markBypassed() {
    bypassed = true;
  }

  boolean isBypassed() {
    return bypassed;
  }

  /** Records a read-only flag that was set before the proxy was created. */
  public void markReadOnly() {
    readOnly = true;
  }

  @Override
  public boolean isReadOnly() {
    return readOnly;
  }

  @Override
  public boolean isInTransaction() throws SQLException {
    return !autoCommit.isEmulated() && !target.getAutoCommit();
  }

  @Override
  public boolean isManaged() {
    return framework.hasTransaction();
  }

  @Override
  public boolean seesCommit() {
    return announcedBegin() || autoCommit.isEmulated() || isPooled();
  }

  public void markRoutedBy(DataSource lazy) {
    router = lazy;
  }

  public @Nullable DataSource router() {
    return router;
  }

  void proven(TransactionFence fence) throws SQLException {
    onPrimary = fence.isOnPrimary();
    loan.sendPostponed();
  }

  public boolean isOnPrimary() {
    return onPrimary;
  }

  boolean sawBegin() {
    return begin == Begin.SEEN;
  }

  boolean announcedBegin() {
    return begin != Begin.UNSEEN;
  }

  @Override
  public boolean isPooled() {
    return KnownPools.lendsExclusively(framework, source, target);
  }

  /** Whether nothing can have prepared a transaction for this borrower. */
  boolean cameUnprepared() {
    return !sawBegin() && KnownPools.lendsUnprepared(source);
  }

  /** Whether a known pool has lent it, and nobody has begun work on it since. */
  public boolean isFreshFromPool() {
    return isPooled() && !announcedBegin() && transaction.kind().isSetting();
  }

  void track(FencedCall call) {
    call.connections.add(this);
    trackingCall = call.callChain.get(0);
  }

  public void commit() throws SQLException {
    FencedCall cleaning = transaction.endsWithSetting() ? transaction.owner() : null;
    try {
      unseenWrites.beforeCommit();
      transaction.checks.commit(true, commitByReset::commit);
    } catch (RuntimeException rejected) {
      if (cleaning == null || cleaning.holdsLeases()) {
        throw rejected;
      }
      // Cleanup code expects no other type, and must go on to close the connection.
      throw new SQLException(rejected.getMessage(), rejected);
    }
  }

  /** Turning auto-commit on commits. A wrapper that has turned it off may ignore that. */
  public void setAutoCommit(boolean on) throws SQLException {
    if (!on) {
      boolean begins = target.getAutoCommit();
      if (begins) {
        guard.afterEnd();
      }
      begin = begins || sawBegin() ? Begin.SEEN : Begin.ANNOUNCED;
      target.setAutoCommit(false);
      return;
    }
    if (commitByReset.consume()) {
      begin = Begin.UNSEEN;
      return;
    }
    unseenWrites.beforeCommit();
    // A failed check has rolled the transaction back.
    try (SqlReset _ = this::restoreAutoCommit) {
      checkImplicitCommit();
      transaction.end.commitImplicitly(
          sawBegin() ? target::commit : () -> target.setAutoCommit(true));
    } finally {
      begin = Begin.UNSEEN;
    }
  }

  private void checkImplicitCommit() throws SQLException {
    try {
      checkLeases();
      guard.onCommit();
    } catch (SQLException | RuntimeException rejected) {
      // Spring swallows exceptions while it resets a connection.
      System.getLogger(TrackedConnection.class.getName())
          .log(Level.WARNING, "Writes under a lock were rolled back: {0}", rejected.getMessage());
      throw rejected;
    }
  }

  private void restoreAutoCommit() throws SQLException {
    guard.end(() -> target.setAutoCommit(true));
  }

  /** Runs the {@link CommitGuard} before a commit, and rolls back if that fails. */
  void checkLeases() throws SQLException {
    try {
      guard.beforeCommit();
    } catch (SQLException | RuntimeException | Error rejected) {
      FencedCall fencing = transaction.owner();
      FencedTransaction.quietly(this::rollback);
      if (fencing != null) {
        // If one outage has lost both locks, the caller expects the fence's exception.
        fencing.requireLeases();
        if (rejected instanceof LockLostException lost
            && lost.lockName().equals(fencing.lease.name())) {
          // A FencedDatabase call is using the lease of an unfenced method.
          throw fencing.reject(lost);
        }
      }
      throw rejected;
    }
  }

  public void rollback() throws SQLException {
    guard.end(() -> transaction.end.rollback());
  }

  public @Nullable Object setIsolation(Execution method) throws SQLException {
    FencedCall call = currentCall();
    try {
      unseenWrites.beforeIsolationChange();
      return transaction.checks.setIsolation(method);
    } catch (RuntimeException rejected) {
      if (call == null || call.holdsLeases()) {
        throw rejected;
      }
      // As in commit(), this may be cleanup code.
      throw new SQLException(rejected.getMessage(), rejected);
    }
  }

  public void setReadOnly(boolean flag) throws SQLException {
    if (flag && !readOnly && loan.canPostpone()) {
      readOnly = true;
      loan.postponeFlag();
      return;
    }
    loan.sendPostponed();
    // If the flag is already set, the pool has set it. Some drivers need a round trip to tell, so
    // outside a fenced call, assume that it has not.
    FencedCall call = runningCall();
    readOnly = flag && (readOnly || call == null || !target.isReadOnly());
    if (readOnly && call != null) {
      call.connections.markReadOnly(this);
    }
    router = flag ? router : null;
    // With some drivers, the flag selects the server, which must then prove itself.
    transaction.opener.ifOpen(TransactionFence::forget);
    target.setReadOnly(flag);
  }

  /** Whether the pool had set it already matters only on a possible replica. */
  void sendReadOnlyFlag() throws SQLException {
    readOnly = onPrimary || !target.isReadOnly();
    target.setReadOnly(true);
  }

  /**
   * Ends the call's use of this connection, so that nothing can commit after the lock's release.
   *
   * @param inCallback whether a completion callback made the call; Spring would commit its writes
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public void callEnded(FencedCall call, boolean inCallback, boolean returnedNormally) {
    if (transaction.joinedCall() != null) {
      // The joined transaction keeps the lock, so it stays fenced after the call.
      return;
    }
    if (trackingCall == call) {
      trackingCall = null;
    }
    if (autoCommit.isEmulated() && (transaction.owner() == call || transaction.owner() == null)) {
      autoCommit.callEnded(call);
    }
    if (transaction.owner() == call && !autoCommit.isEmulated()) {
      transaction.end.callEnded(call, inCallback, returnedNormally);
    }
  }

  /** Called before the connection returns to its pool. */
  public void beforeClose() {
    var _ = commitByReset.consume();
    try {
      autoCommit.stop();
    } finally {
      FencedTransaction.quietly(transaction.end::leaveToPool);
      begin = Begin.UNSEEN;
      transaction.ended();
      router = null;
      onPrimary = false;
      unseenWrites.connectionClosed();
      guard.beforeClose();
      if (trackingCall != null) {
        trackingCall.connections.remove(this);
        trackingCall = null;
      }
    }
  }
}
