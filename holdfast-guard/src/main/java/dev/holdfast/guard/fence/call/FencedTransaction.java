package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.Claim;
import dev.holdfast.guard.fence.Lender;
import dev.holdfast.guard.fence.Moment;
import dev.holdfast.guard.fence.TransactionFence;
import dev.holdfast.guard.fence.TransactionFence.Verdict;
import dev.holdfast.guard.fence.call.TransactionState.Event;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a connection's transactions. It opens a {@link TransactionFence} before a
 * {@link FencedCall}'s first statement, and lets it check every commit. Like the connection, it is
 * used by one thread at a time.
 */
public final class FencedTransaction {

  private static final Logger LOGGER = System.getLogger(FencedTransaction.class.getName());

  public final Connection connection;
  public final AutoCommit autoCommit;
  public final TransactionOpener opener;
  public final TransactionEnd end;
  public final DataSource source;
  final Framework framework;

  /** The call that has borrowed the connection itself. It fences it on any thread. */
  volatile @Nullable FencedCall borrower;

  /** Whether auto-commit was turned off through the proxy, which will then see the commit too. */
  boolean sawBegin;

  /** Like {@link #sawBegin}, but also if auto-commit was already off. */
  boolean announcedBegin;

  /** Whether a call has obtained the driver's own objects, which it can keep across a commit. */
  boolean unwrapped;

  /** Whether a JPA provider bypasses the proxy, so that a listener runs the check. */
  public boolean bypassed;

  /** Whether the application, rather than the pool, has set the read-only flag. */
  boolean readOnly;

  /** The lazy data source that has chosen this connection for a read-only transaction. */
  public @Nullable DataSource routedBy;

  /** Whether the last fence on this connection has found a primary. */
  public boolean onPrimary;

  // The open transaction.

  private TransactionState state = TransactionState.IDLE;

  /** The most conservative kind among its statements. */
  private SqlKind kind = SqlKind.NONE;

  /** Whether it began within a framework's transaction, whose manager will end it. */
  private boolean frameworkManaged;

  /** The call that must hold its locks at the commit. Null if IDLE or UNFENCED. */
  private @Nullable FencedCall owner;

  /** The last call to join it. That call fences it until it ends, even after returning. */
  private @Nullable FencedCall joinedCall;

  /** The weightiest verdict of its checks. */
  private Verdict verdict = Verdict.NO_CHANGE;

  /** Whether a write was checked beforehand, and may since have been committed unseen. */
  private boolean checkedAhead;

  /** Whether it has a savepoint or a setting, which a later borrower may need. */
  private boolean hasSettings;

  /** Whether another borrower has rolled back without a statement, possibly on this connection. */
  boolean siblingRolledBack;

  private final IdleWatch idleWatch = new IdleWatch();

  FencedTransaction(Connection connection, DataSource source, Framework framework) {
    this.framework = framework;
    this.connection = connection;
    this.source = source;
    this.autoCommit = new AutoCommit(this);
    this.opener = new TransactionOpener(this);
    this.end = new TransactionEnd(this);
  }

  private void apply(Event event) {
    state = state.on(event);
  }

  private void fenceFor(FencedCall call) {
    owner = call;
    apply(Event.FENCED_STATEMENT);
  }

  boolean isFencedBy(Claim claim) {
    return owner != null
        && (owner.covers(claim.lease)
            // A nested plain call may have another view of the same lease.
            || (claim instanceof PlainCall && owner.callChain.hasName(claim.lease.name())));
  }

  TransactionState state() {
    return state;
  }

  SqlKind kind() {
    return kind;
  }

  Verdict verdict() {
    return verdict;
  }

  @Nullable FencedCall owner() {
    return owner;
  }

  @Nullable FencedCall joinedCall() {
    return joinedCall;
  }

  boolean hasSettings() {
    return hasSettings;
  }

  void writesWereUndone() {
    checkedAhead = false;
  }

  boolean isCheckedAhead() {
    return checkedAhead;
  }

  boolean isPooled() {
    return Pools.lendsExclusively(framework, source, connection);
  }

  /** The call that is using this connection, if any. */
  @Nullable FencedCall runningCall() {
    FencedCall own = borrower;
    return own == null ? FencedCall.current() : own;
  }

  /** The call that fences this connection's next statement, if any. */
  @Nullable FencedCall currentCall() {
    FencedCall current = runningCall();
    return joinedCall != null && (current == null || joinedCall.callChain.includes(current))
        ? joinedCall
        : current;
  }

  /** Whether the open transaction may have read or written. */
  public boolean hasRunStatements() {
    return kind != SqlKind.NONE && kind != SqlKind.SCHEMA_SWITCH;
  }

  /** Lets a call join the transaction. The caller has checked that this is safe. */
  public void join(FencedCall call) {
    joinedCall = call;
    if (hasRunStatements()) {
      fenceFor(call);
    }
  }

  /**
   * Classifies a statement. Outside fenced calls, the kind matters only in a transaction that no
   * framework manages, which a later call may find open. Otherwise this returns {@code WRITE}.
   */
  SqlKind kindOf(String sql) throws SQLException {
    boolean irrelevant =
        currentCall() == null && (framework.hasTransaction() || connection.getAutoCommit());
    return irrelevant ? SqlKind.WRITE : SqlKind.of(sql);
  }

  /** Called before each statement. In auto-commit mode, only for settings and unfenced ones. */
  public void beforeStatement(SqlKind next) throws SQLException {
    adoptUnseenStatements();
    FencedCall call = currentCall();
    if (next == SqlKind.SCHEMA_SWITCH) {
      beforeSchemaSwitch();
    } else if (call != null) {
      call.requireActiveLeases();
    }
    if (connection.getAutoCommit()) {
      return;
    }
    if (state == TransactionState.IDLE) {
      frameworkManaged = framework.hasTransaction();
    }
    apply(Event.STATEMENT);
    if (call != null && next != SqlKind.SCHEMA_SWITCH) {
      if (isCallersTransaction(call)) {
        readThroughCallersTransaction(call, next);
      } else {
        fenceStatement(call, next);
      }
    }
    kind = kind.combine(next);
    hasSettings |= next.isSetting();
  }

  void beforeSavepoint() throws SQLException {
    hasSettings = true;
    beforeDriverQuery();
  }

  /**
   * Called before the driver sends a statement that writes nothing. It is checked ahead like any
   * query, or a later rejection would mistake the writes of others for the call's, and undo them.
   */
  void beforeDriverQuery() throws SQLException {
    beforeStatement(SqlKind.READ);
    checkAhead(SqlKind.READ);
  }

  /** Called before the application gets the driver's own objects. */
  void beforeUnseenStatements() throws SQLException {
    // An unsupported database would roll their writes back unnoticed, so refuse them.
    boolean unsupported = currentCall() != null && SqlDialect.of(connection) == null;
    beforeStatement(unsupported ? SqlKind.WRITE : SqlKind.FUNCTION_CALL);
    unwrapped |= runningCall() != null;
    checkAhead(onPrimary ? SqlKind.WRITE : SqlKind.FUNCTION_CALL);
  }

  /** Called before a commit, which includes what the driver's objects have written. */
  void coverDriverObjects() throws SQLException {
    if (unwrapped
        && !kind.mayWrite()
        && state != TransactionState.COMMITTING
        && !autoCommit.isEmulated()
        && (state != TransactionState.IDLE || hasUnseenTransaction())) {
      if (owner != null) {
        // Even if the call is rejected, this transaction must not pass for an empty one.
        kind = SqlKind.FUNCTION_CALL;
      }
      beforeStatement(SqlKind.FUNCTION_CALL);
    }
  }

  /**
   * Takes over a transaction that the driver's objects have begun, unless it may be a wrapper's.
   */
  private void adoptUnseenStatements() throws SQLException {
    FencedCall call = runningCall();
    if (unwrapped
        && call != null
        && opener.fence() == null
        && !hasRunStatements()
        && (sawBegin || isPooled())
        && hasUnseenTransaction()) {
      kind = SqlKind.FUNCTION_CALL;
      end.track(call);
      fenceFor(call);
    }
  }

  private boolean hasUnseenTransaction() throws SQLException {
    FencedCall call = runningCall();
    // SQLite cannot tell.
    return call != null
        && !autoCommit.isEmulated()
        && !connection.getAutoCommit()
        && (SqlDialect.of(connection) == SqlDialect.SQLITE
            || opener.findOpenWork(call, Lender.SHARING));
  }

  /**
   * Whether the transaction belongs to the fenced method's caller. The call has suspended it, but
   * can still use it by lazily loading an entity.
   */
  private boolean isCallersTransaction(FencedCall call) {
    return joinedCall != null
        ? joinedCall != call
        : frameworkManaged && hasRunStatements() && owner != call;
  }

  private void readThroughCallersTransaction(FencedCall call, SqlKind next) throws SQLException {
    if (next.writes()) {
      throw beganBeforeTheLock(call);
    }
    call.recordBeside(this);
    apply(Event.CHECK_OUTDATED);
  }

  private static RuntimeException beganBeforeTheLock(FencedCall call) {
    return call.rejectAsUnfenceable(
        "it uses a connection whose transaction began before the lock was acquired. Commit that"
            + " transaction before the call",
        null);
  }

  private void fenceStatement(FencedCall call, SqlKind next) throws SQLException {
    if (owner != call && hasRunStatements()) {
      if (kind.mayWrite()) {
        throw beganBeforeTheLock(call);
      }
      // Earlier queries may have left a snapshot that is older than the lock.
      if (opener.isAlone(call)) {
        commit(false);
      } else {
        end.handOver();
      }
      frameworkManaged = framework.hasTransaction();
    }
    if (next == SqlKind.LOCAL_SCHEMA_SWITCH) {
      if (readOnly) {
        // The last chance to record the tokens, in case both schemas share the guard table.
        opener.prove(call, next);
      }
      beforeSchemaSwitch();
      call.requireActiveLeases();
      end.track(call);
    } else {
      TransactionFence proven = opener.prove(call, next);
      call.markStatement();
      FencedCall.runUnfenced(() -> opener.prepare(call, proven, next));
    }
    fenceFor(call);
  }

  /**
   * Checks the statements so far, because the current schema's tables will be out of reach at the
   * commit. Never throws: applications reset the schema just before they close a connection, which
   * would leak. A rejected call still fails its next statement and its commit.
   */
  void beforeSchemaSwitch() {
    FencedCall call = owner;
    FencedCall joined = joinedCall;
    if (call != null && state == TransactionState.OPEN && !kind.isSetting()) {
      try {
        call.runOrReject(() -> check(call, Moment.MIDWAY));
      } catch (RuntimeException rejected) {
        RuntimeException unused = call.reject(rejected);
        fenceFor(call);
        joinedCall = joined;
      }
    }
    beforeServerMayChange();
  }

  /** With some drivers, the read-only flag selects the server, which must then prove itself. */
  void beforeServerMayChange() {
    if (opener.fence() != null) {
      opener.fence().forget();
    }
  }

  void beforeRollbackToSavepoint() {
    if (opener.fence() != null) {
      opener.fence().beforePartialRollback();
    }
    apply(Event.CHECK_OUTDATED);
  }

  void beforeRollbackInSql() {
    if (opener.fence() != null) {
      opener.fence().beforePossibleRollback();
    }
    apply(Event.CHECK_OUTDATED);
  }

  /**
   * Checks before a registered statement, if a wrapper could commit it before the proxy is called.
   */
  void checkAhead(SqlKind next) throws SQLException {
    FencedCall call = owner;
    if (call == null || next.isSetting() || readOnly || autoCommit.isEmulated()) {
      return;
    }

    boolean needed =
        opener.control() == Control.FOREIGN
            ? next.writes() || (onPrimary && mayHideWrite(call, next))
            : opener.control() == Control.UNCERTAIN && next.writes();
    if (needed) {
      call.runOrReject(() -> check(call, Moment.BEFORE_STATEMENT));
      checkedAhead = true;
      if (opener.control() == Control.UNCERTAIN) {
        // That check has only locked the guard row. The last one also counts the commit.
        apply(Event.CHECK_OUTDATED);
      }
    }
  }

  /**
   * Checks a query that has turned out to write, before a wrapper can commit it. Checking every
   * function call ahead would make a long cursor lock the guard row.
   */
  void checkAfterQuery() {
    FencedCall call = owner;
    if (call != null
        && opener.control() != Control.PROXY
        && state == TransactionState.OPEN
        && !checkedAhead
        && !readOnly
        && opener.askForWrites(call).orElse(false)) {
      call.runOrReject(() -> check(call, Moment.MIDWAY));
      checkedAhead = true;
    }
  }

  /** Whether a later check could not tell a query's writes from those that are not the call's. */
  private boolean mayHideWrite(FencedCall call, SqlKind query) throws SQLException {
    // A row lock would fail a read-only transaction on PostgreSQL.
    return SqlDialect.require(connection).isInnoDb()
        ? query.mayWrite()
        : opener.askForWrites(call).orElse(true);
  }

  /** Checks before a registered query, because a later check would replace its FOUND_ROWS(). */
  void checkBeforeCountedQuery() {
    FencedCall call = owner;
    if (call != null
        && (autoCommit.isEmulated() || opener.control() != Control.PROXY)
        && !kind.writes()
        && !(kind.mayWrite() && Objects.requireNonNull(opener.fence()).isUnconfirmed())) {
      call.runOrReject(() -> check(call, Moment.BEFORE_QUERY));
    }
  }

  /** Sends a statement that {@link #beforeStatement} has registered. */
  @Nullable Object execute(FencedCall.Execution statement) throws SQLException {
    TransactionFence open = opener.fence();
    if (open == null || owner == null) {
      return statement.run();
    }
    try {
      return idleWatch.run(owner, open.idleTimeout(), statement);
    } catch (SQLException error) {
      open.explainFailedStatement(error);
      throw error;
    }
  }

  /** Calls a method that sends no statement, but may receive the failure of a streaming one. */
  @Nullable Object fetch(FencedCall.Execution method) throws SQLException {
    try {
      return method.run();
    } catch (SQLException error) {
      if (opener.fence() != null && owner != null) {
        opener.fence().explainFailedStatement(error);
      }
      throw error;
    }
  }

  /** Like {@link #execute}, for a statement that may commit without a JDBC call. */
  @Nullable Object executeCommitting(FencedCall.Execution statement) throws SQLException {
    FencedCall call = owner;
    if (call == null) {
      return statement.run();
    }
    call.runOrReject(() -> allowCommit(true, Moment.BEFORE_IMPLICIT_COMMIT));
    try {
      return execute(statement);
    } finally {
      // It may also have written after its commit, or not committed at all.
      apply(Event.CHECK_OUTDATED);
      kind = SqlKind.FUNCTION_CALL;
      Objects.requireNonNull(opener.fence()).afterPossibleCommit();
    }
  }

  /** Proves the transaction's statements. If that fails, rolls back, so that nothing commits. */
  private void check(FencedCall call, Moment moment) throws SQLException {
    try {
      call.requireLeases();
      if (state == TransactionState.OPEN && !kind.isSetting()) {
        // A call that has joined may have run no statement yet.
        TransactionFence proven = opener.prove(call, SqlKind.NONE);
        SqlDialect dialect = SqlDialect.of(connection);
        Predicate<Claim> onlyLocks =
            claim ->
                moment == Moment.BEFORE_QUERY
                    || (moment == Moment.BEFORE_STATEMENT && opener.control() == Control.UNCERTAIN)
                    || call.connections.updateWouldDisturbAnother(this, claim, dialect);
        call.connections.previousResultLost = true;
        Object found =
            execute(
                () ->
                    FencedCall.callUnfenced(
                        () -> proven.check(kind.work(), moment, readOnly, onlyLocks)));
        // With the rows locked, this rejects a holder whose successor has recorded nothing yet.
        call.requireLeases();
        verdict = verdict == Verdict.NO_CHANGE ? (Verdict) Objects.requireNonNull(found) : verdict;
      }
      if (joinedCall != null && moment == Moment.COMMIT) {
        call.callChain.forEach(Claim::requireFreshReads);
      }
      apply(Event.CHECK_PASSED);
    } catch (SQLException | RuntimeException | Error failure) {
      if (opener.control() == Control.FOREIGN
          && moment != Moment.COMMIT
          && (moment != Moment.MIDWAY || !hasUncheckedWrite(call))) {
        // The work of others must survive, and what this call wrote was checked ahead.
        ended();
      } else {
        quietly(end::abort);
      }
      throw failure;
    }
  }

  private boolean hasUncheckedWrite(FencedCall call) {
    return !checkedAhead
        && (kind.mayWrite() || !call.connections.handedOver)
        && opener.askForWrites(call).orElse(kind.mayWrite());
  }

  /** Runs the last check. Called directly only where a framework's own commit comes too late. */
  public void beforeCommit() throws SQLException {
    allowCommit(true, Moment.COMMIT);
  }

  void allowCommit(boolean endsWork, Moment moment) throws SQLException {
    FencedCall call = owner;
    if (call == null || state == TransactionState.COMMITTING) {
      return;
    }
    check(call, moment);
    apply(Event.COMMIT_ALLOWED);
    checkedAhead = false;
    if (endsWork) {
      call.markReachedCommit();
    }
    if (verdict == Verdict.CHANGE && !IdGenerators.isCommitting()) {
      call.markMayHaveCommitted();
    }
  }

  /**
   * Checks and commits.
   *
   * @param endsWork false for queries outside a transaction, after which the lock is still needed
   */
  void commit(boolean endsWork) throws SQLException {
    commit(endsWork, connection::commit);
  }

  void commit(boolean endsWork, FencedCall.SqlAction commit) throws SQLException {
    FencedCall call = owner;
    int earlierCommits = call == null ? 0 : call.outcome.possibleCommits;
    allowCommit(endsWork, Moment.COMMIT);
    if (borrower != null
        && kind.mayWrite()
        && opener.fence() != null
        && opener.fence().wasFoundFailed()) {
      // The driver would report PostgreSQL's rollback as a successful commit.
      end.abort();
      throw new SQLException(
          "The transaction is aborted, because one of its statements has failed", "25P02");
    }
    try {
      if (verdict != Verdict.DISCARD) {
        commit.run();
        return;
      }
      if (kind.mayWrite()) {
        String product = connection.getMetaData().getDatabaseProductName();
        CallWarning.QUERY_NOT_COMMITTED.log(Objects.requireNonNull(owner), product, product);
      }
      connection.rollback();
    } catch (SQLException | RuntimeException failure) {
      if (call != null && call.outcome.possibleCommits > earlierCommits) {
        call.commitFailed(failure);
      }
      throw failure;
    } finally {
      ended();
    }
  }

  /** Returns to {@link TransactionState#IDLE}. */
  void ended() {
    TransactionFence open = opener.fence();
    if (open != null && owner != null) {
      end.noteUnseenEnd(owner, open);
    }
    apply(Event.ENDED);

    checkedAhead = false;
    hasSettings = false;
    siblingRolledBack = false;
    kind = SqlKind.NONE;
    verdict = Verdict.NO_CHANGE;
    owner = null;
    joinedCall = null;

    idleWatch.reset();
    opener.reset();
  }

  /** Runs a cleanup step, whose failure would hide the exception that matters. */
  public static void quietly(SqlReset step) {
    try {
      step.close();
    } catch (SQLException | RuntimeException failure) {
      LOGGER.log(Level.DEBUG, "Cannot reset the connection", failure);
    }
  }
}
