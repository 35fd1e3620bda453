package dev.holdfast.spring.fence;

import dev.holdfast.spring.fence.FencedCall.SqlCallable;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * Emulates auto-commit during a fenced call. Each statement gets a transaction, so that it commits
 * only after the check. Like its connection, it is used by one thread at a time.
 */
final class AutoCommit {

  private final FencedTransaction transaction;
  private final Connection connection;

  /** Restores the connection. Not null while auto-commit is off without the application's knowledge. */
  private @Nullable SqlReset reset;

  /** Whether the application has the driver's own objects, whose statements we cannot see. */
  private boolean exposed;

  AutoCommit(FencedTransaction transaction) {
    this.transaction = transaction;
    this.connection = transaction.connection;
  }

  boolean isEmulated() {
    return reset != null;
  }

  /** Whether the application takes auto-commit to be on. */
  boolean isOn() throws SQLException {
    return isEmulated() || connection.getAutoCommit();
  }

  /** Runs a statement that is not a setting. {@code execution} registers and sends it. */
  @Nullable Object execute(
      FencedCall call,
      SqlKind kind,
      Statement statement,
      SqlCallable<@Nullable Object> execution,
      SqlCallable<@Nullable Object> unfenced)
      throws SQLException {
    if (kind == SqlKind.BEGIN) {
      throw call.rejectAsUnfenceable(
          "it begins a transaction in SQL. Use @Transactional, a TransactionTemplate or"
              + " Connection.setAutoCommit(false)",
          null);
    }
    finish();
    SqlDialect dialect = SqlDialect.of(connection);
    if (dialect == null && !kind.writes() && !connection.getMetaData().supportsTransactions()) {
      // There is no commit to withhold.
      return runWithoutTransaction(call, kind, unfenced);
    }
    Object result;
    try {
      result = runInTransaction(call, kind, dialect, statement, execution);
    } catch (SQLException error) {
      if (SqlDialect.hasState(error, "2D000")) {
        throw call.rejectAsUnfenceable(
            "it calls a procedure that commits, which cannot be checked", error);
      }
      if (!kind.writes() || !SqlDialect.hasState(error, "25001")) {
        throw error;
      }
      // A maintenance command such as VACUUM refuses to run in a transaction. It cannot overwrite
      // a later holder's data.
      result = runWithoutTransaction(call, kind, unfenced);
    } finally {
      if (exposed && !isEmulated()) {
        FencedTransaction.quietly(() -> expose(call));
      }
    }
    return result;
  }

  private static @Nullable Object runWithoutTransaction(
      FencedCall call, SqlKind kind, SqlCallable<@Nullable Object> unfenced) throws SQLException {
    call.requireLeases();
    if (kind.mayWrite()) {
      call.markMayHaveCommitted();
    }
    return unfenced.run();
  }

  private @Nullable Object runInTransaction(
      FencedCall call,
      SqlKind kind,
      @Nullable SqlDialect dialect,
      Statement statement,
      SqlCallable<@Nullable Object> execution)
      throws SQLException {
    int fetchSize = statement.getFetchSize();
    // A commit closes the cursor. Where a query can stream with auto-commit, commit at the
    // connection's next use instead. Elsewhere, fetch all rows at once.
    boolean streams =
        !kind.mayWrite() && (dialect == null || dialect == SqlDialect.SQLITE || (dialect.isInnoDb() && fetchSize != 0));
    try (SqlReset unused = streams || fetchSize == 0 ? SqlReset.NONE : () -> statement.setFetchSize(fetchSize)) {
      if (!streams && fetchSize != 0) {
        statement.setFetchSize(0);
      }
      begin(call, kind);
      Object result = execution.run();
      if (!streams && (dialect != null || kind.writes())) {
        transaction.commit(kind.mayWrite());
        restore();
      }
      return result;
    } catch (SQLException | RuntimeException | Error failure) {
      abort();
      throw failure;
    }
  }

  /** Keeps a transaction open from now on, because the application can bypass the proxy. */
  void expose(FencedCall call) throws SQLException {
    finish();
    exposed = true;
    try {
      begin(call, SqlKind.FUNCTION_CALL);
      transaction.beforeStatement(SqlKind.FUNCTION_CALL);
    } catch (SQLException | RuntimeException | Error failure) {
      abort();
      throw failure;
    }
  }

  /** Proves the call's reads for a JPA provider that will bypass the proxy. */
  void prove(FencedCall call) throws SQLException {
    try (SqlReset unusedAutoCommit = SqlReset.autoCommit(connection, false);
        SqlReset unusedRollback = transaction::rollback) {
      // Queries of an open view may have left a transaction open.
      connection.commit();
      transaction.ended();
      transaction.prove(call, SqlKind.SETTING);
    }
  }

  private void begin(FencedCall call, SqlKind kind) throws SQLException {
    call.requireActiveLeases();
    // A JPA provider that bypasses the proxy ends its transactions unnoticed.
    transaction.ended();
    boolean liftFlag = kind.mayWrite() && isReadOnlyFlagIgnored();
    connection.setAutoCommit(false);
    reset = () -> connection.setAutoCommit(true);
    if (liftFlag) {
      // The proof must see the flag, which can mark a replica.
      transaction.prove(call, SqlKind.SETTING);
      connection.setReadOnly(false);
      reset =
          () -> {
            connection.setAutoCommit(true);
            connection.setReadOnly(true);
          };
    }
  }

  /** By default, PostgreSQL's driver applies the read-only flag only without auto-commit. */
  private boolean isReadOnlyFlagIgnored() throws SQLException {
    if (SqlDialect.of(connection) != SqlDialect.POSTGRESQL || !connection.isReadOnly()) {
      return false;
    }
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("SHOW transaction_read_only")) {
      return row.next() && "off".equals(row.getString(1));
    }
  }

  /** Commits what is pending, and ends the emulation. Rejects the call if the commit fails. */
  void stop() {
    exposed = false;
    finish();
  }

  private void finish() {
    if (isEmulated()) {
      try {
        transaction.commitImplicitly();
      } catch (RuntimeException | Error failure) {
        abort();
        throw failure;
      }
      FencedTransaction.quietly(this::restore);
    }
  }

  private void abort() {
    if (isEmulated()) {
      FencedTransaction.quietly(
          () -> {
            // If the rollback fails, auto-commit must stay off: turning it on would commit.
            SqlReset pending = reset;
            reset = null;
            transaction.rollback();
            reset = pending;
            restore();
          });
    }
  }

  private void restore() throws SQLException {
    SqlReset pending = reset;
    reset = null;
    if (pending != null) {
      pending.close();
    }
  }
}
