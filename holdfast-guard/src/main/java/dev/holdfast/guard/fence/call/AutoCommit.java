package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.guard.fence.protocol.TransactionLength;
import dev.holdfast.guard.fence.statement.Execution;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.sql.ParsingWrappers;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.SqlTransactions;
import dev.holdfast.sql.SqlTransactions.Status;
import dev.holdfast.sql.Trait;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Emulates auto-commit during a fenced call. Each statement gets a transaction, so that it commits
 * only after the check. Like its connection, it is used by one thread at a time.
 */
public final class AutoCommit {

  private final TrackedConnection tracked;
  private final Connection connection;

  /**
   * Restores the connection. Not null while auto-commit is off without the application's knowledge.
   */
  private @Nullable SqlReset reset;

  /** Whether the application has the driver's own objects, whose statements we cannot see. */
  private boolean exposed;

  /** The statements whose results a commit would close. The transaction ends after the last. */
  private final Set<Object> streaming = new HashSet<>();

  /**
   * Whether the last statement has committed, but turning auto-commit on would close its results.
   * That waits for the next statement, the connection's return or the end of the call.
   */
  private boolean restorePending;

  /** The call that has begun the emulated transaction. */
  private @Nullable FencedCall emulatingCall;

  private TransactionLength length = TransactionLength.STATEMENT;
  private boolean streamBlocksConnection;

  AutoCommit(TrackedConnection tracked) {
    this.tracked = tracked;
    this.connection = tracked.target;
  }

  boolean isEmulated() {
    return reset != null;
  }

  /** Whether the emulation has turned it off. That lasts during and after a failed rollback. */
  boolean isSuspended() {
    return emulatingCall != null;
  }

  /** Whether the application takes auto-commit to be on. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public boolean isOn() throws SQLException {
    if (isEmulated() || connection.getAutoCommit()) {
      return true;
    }
    FencedCall call = tracked.runningCall();
    if (call != null && !tracked.sawBegin() && !tracked.transaction().hasRunStatements()) {
      for (FencedTransaction sibling : call.connections.siblingsOf(tracked)) {
        // A wrapper has lent the connection again while a result is being streamed.
        AutoCommit other = sibling.connection.autoCommit;
        if (!other.streaming.isEmpty()
            && other.connection.unwrap(Connection.class) == connection.unwrap(Connection.class)) {
          other.finish();
        }
      }
    }
    return connection.getAutoCommit();
  }

  TransactionLength length() {
    return length;
  }

  /** A stream that the method returns keeps its transaction, because no check can run beside it. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void callEnded(FencedCall call) {
    if (restorePending && call != emulatingCall) {
      // The enclosing call may still read its results.
      return;
    }
    if (exposed || streaming.isEmpty() || !streamBlocksConnection) {
      stop();
    }
  }

  /**
   * A statement needs auto-commit restored, and must not join the transaction of another call's
   * stream.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void beforeStatement(@Nullable FencedCall call) {
    if (restorePending || (!streaming.isEmpty() && call != emulatingCall)) {
      finish();
    }
  }

  /** Runs a statement that is not a setting. {@code fenced} also registers the execution. */
  @Nullable Object execute(
      FencedCall call, SqlKind kind, Statement statement, Execution fenced, Execution execution)
      throws SQLException {
    if (kind == SqlKind.BEGIN) {
      throw beganInSql(call);
    }
    SqlDialect dialect = tracked.dialect();
    if (!dialect.isSupported()
        && !kind.writes()
        && !connection.getMetaData().supportsTransactions()) {
      // There is no commit to withhold.
      return runWithoutTransaction(call, kind, execution);
    }
    Object result;
    try {
      result = runInTransaction(call, kind, dialect, statement, fenced);
    } catch (SQLException error) {
      if (SqlDialect.hasState(error, "2D000")) {
        throw call.rejectAsUnfenceable(
            "it calls a procedure that commits, which cannot be checked", error);
      }
      if (kind != SqlKind.DDL || !SqlDialect.hasState(error, "25001")) {
        throw error;
      }
      // A maintenance command such as VACUUM refuses to run in a transaction. It cannot overwrite
      // a later holder's data.
      result = runWithoutTransaction(call, kind, execution);
    } finally {
      if (exposed && !isEmulated()) {
        exposeAgain(call);
      }
    }
    return result;
  }

  private static RuntimeException beganInSql(FencedCall call) {
    return call.rejectAsUnfenceable(
        "it begins a transaction in SQL. Use Connection.setAutoCommit(false), or Spring's"
            + " @Transactional or TransactionTemplate",
        null);
  }

  /** The statement has committed, so a failure here must not be reported as its own. */
  private void exposeAgain(FencedCall call) {
    try {
      expose(call);
    } catch (SQLException | RuntimeException failure) {
      // No check is possible now, so keep what the driver's objects write from committing.
      FencedTransaction.quietly(() -> connection.setAutoCommit(false));
      RuntimeException _ =
          call.reject(
              failure instanceof SQLException error
                  ? call.unchecked("Record the fencing token", error)
                  : (RuntimeException) failure);
      reset =
          () -> {
            connection.rollback();
            connection.setAutoCommit(true);
          };
    }
  }

  private static @Nullable Object runWithoutTransaction(
      FencedCall call, SqlKind kind, Execution unfenced) throws SQLException {
    call.requireLeases();
    if (kind.mayWrite()) {
      call.markMayHaveCommitted();
    }
    return unfenced.run();
  }

  private @Nullable Object runInTransaction(
      FencedCall call, SqlKind kind, SqlDialect dialect, Statement statement, Execution execution)
      throws SQLException {
    int fetchSize = statement.getFetchSize();
    boolean streams = streams(kind, dialect, fetchSize);
    if (!streams || streaming.isEmpty()) {
      finish();
    }
    // Fetch all rows at once, because the commit would close the cursor.
    boolean buffer = !streams && fetchSize != 0;
    try (SqlReset _ = buffer ? () -> statement.setFetchSize(fetchSize) : SqlReset.NONE) {
      if (buffer) {
        statement.setFetchSize(0);
      }
      if (!isEmulated()) {
        begin(call, kind, streams ? TransactionLength.OPEN_ENDED : TransactionLength.STATEMENT);
      }
      boolean restoreLater = !exposed && ParsingWrappers.autoCommitClosesResults(connection);
      Object result = execution.run();
      if (streams) {
        streaming.add(statement);
        streamBlocksConnection = dialect.has(Trait.BLOCKING_STREAMS);
      } else {
        tracked.transaction().checks.commit(kind.mayWrite());
        if (restoreLater) {
          restorePending = true;
        } else {
          restore();
        }
      }
      return result;
    } catch (SQLException | RuntimeException | Error failure) {
      abort();
      throw failure;
    }
  }

  /** Whether the query would read its rows lazily with auto-commit. */
  private static boolean streams(SqlKind kind, SqlDialect dialect, int fetchSize) {
    return !dialect.isSupported()
        ? !kind.writes()
        : !kind.mayWrite()
            && (dialect.has(Trait.LAZY_RESULTS)
                || (dialect.has(Trait.BLOCKING_STREAMS) && fetchSize != 0));
  }

  /** Called when a statement or its result set has been closed. */
  void resultClosed(Object statement) {
    if (streaming.remove(statement) && streaming.isEmpty() && !exposed) {
      finish();
    }
  }

  /** Keeps a transaction open from now on, because the application can bypass the proxy. */
  void expose(FencedCall call) throws SQLException {
    finish();
    exposed = true;
    try {
      begin(call, SqlKind.FUNCTION_CALL, TransactionLength.WORK);
      tracked.unseenWrites.admitDriverObjects();
    } catch (SQLException | RuntimeException | Error failure) {
      abort();
      throw failure;
    }
  }

  /** Proves the call's reads for a JPA provider that will bypass the proxy. */
  public void prove(FencedCall call) throws SQLException {
    try (SqlReset unusedAutoCommit = SqlReset.autoCommit(connection, false);
        SqlReset unusedEnd = this::endProof) {
      // Queries of an open view may have left a transaction open.
      if (!tracked.dialect().has(Trait.KEEPS_SETUP)) {
        connection.commit();
      }
      tracked.transaction().ended();
      tracked.transaction().opener.prove(call, SqlKind.SETTING);
    }
  }

  private void endProof() throws SQLException {
    FencedTransaction transaction = tracked.transaction();
    if (!transaction.opener.fenceIs(TransactionFence::isKept)) {
      transaction.end.rollback();
    }
    transaction.ended();
  }

  private void begin(FencedCall call, SqlKind kind, TransactionLength expected)
      throws SQLException {
    call.requireActiveLeases();
    if (SqlTransactions.status(connection) == Status.IN_TRANSACTION) {
      throw beganInSql(call);
    }
    // A JPA provider that bypasses the proxy ends its transactions unnoticed.
    tracked.transaction().ended();
    SqlDialect dialect = tracked.dialect();
    boolean liftFlag = kind.mayWrite() && dialect.ignoresReadOnlyFlag(connection);
    connection.setAutoCommit(false);
    if (connection.getAutoCommit() && (kind.writes() || dialect.isSupported())) {
      throw call.rejectAsUnfenceable("its connection ignores setAutoCommit(false)", null);
    }
    emulatingCall = call;
    length = expected;
    reset = () -> connection.setAutoCommit(true);
    if (liftFlag) {
      // The proof must see the flag, which can mark a replica.
      tracked.transaction().opener.prove(call, SqlKind.SETTING);
      connection.setReadOnly(false);
      reset =
          () -> {
            connection.setAutoCommit(true);
            connection.setReadOnly(true);
          };
    }
  }

  /** Commits what is pending, and ends the emulation. Rejects the call if the commit fails. */
  public void stop() {
    exposed = false;
    finish();
  }

  private void finish() {
    streaming.clear();
    if (isEmulated()) {
      try {
        tracked.transaction().end.commitImplicitly(connection::commit);
      } catch (RuntimeException | Error failure) {
        abort();
        throw failure;
      }
      FencedTransaction.quietly(this::restore);
    }
  }

  private void abort() {
    streaming.clear();
    if (isEmulated()) {
      FencedTransaction.quietly(() -> {
        // If the rollback fails, auto-commit must stay off: turning it on would commit.
        SqlReset pending = reset;
        reset = null;
        tracked.transaction().end.rollback();
        reset = pending;
        restore();
      });
    }
  }

  private void restore() throws SQLException {
    emulatingCall = null;
    restorePending = false;
    SqlReset pending = reset;
    reset = null;
    if (pending != null) {
      pending.close();
    }
  }
}
