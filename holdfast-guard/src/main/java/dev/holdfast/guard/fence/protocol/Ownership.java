package dev.holdfast.guard.fence.protocol;

import dev.holdfast.sql.ServerTransaction;
import dev.holdfast.sql.ServerTransaction.Content;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlRunner;
import dev.holdfast.sql.SqlTransactions;
import dev.holdfast.sql.SqlTransactions.Status;
import dev.holdfast.sql.Trait;
import dev.holdfast.sql.TransactionMark;
import dev.holdfast.sql.TransactionMark.Seen;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.LongSupplier;

/**
 * Enforces the rule that Holdfast ends only transactions that it began, except to roll back after a
 * failed check. A wrapper beneath the proxy may lend one connection twice, ignore a commit or
 * rollback, or commit by itself, so only the server is believed. Used for one transaction, on its
 * thread.
 */
final class Ownership {

  /** What the server had open before the application's statement. */
  private enum Found {
    /** It was not asked, or had nothing open and may have writes now. */
    UNKNOWN,
    NOTHING,
    WORK,
    /** A transaction without writes, which may hold a wrapper's SET LOCAL. So are the next two. */
    SETUP,
    /** It is above READ COMMITTED. */
    SNAPSHOT,
    /** It also began before the call. */
    OLD_SNAPSHOT
  }

  private static final Logger LOGGER = System.getLogger(Ownership.class.getName());

  private final SqlRunner runner;
  private final Connection connection;
  private final SqlDialect dialect;
  private final TransactionMark mark;

  /** The connection as the application's wrappers have lent it. */
  private final Connection lent;

  private Found found = Found.UNKNOWN;
  private boolean direct;

  Ownership(SqlRunner runner, TransactionMark mark, Connection lent) {
    this.runner = runner;
    this.connection = runner.connection();
    this.dialect = runner.dialect();
    this.mark = mark;
    this.lent = lent;
  }

  /** Like {@link #find}, on a connection that Holdfast has borrowed for itself. */
  boolean findOpenWork(SourceKind sourceKind) throws SQLException {
    find(sourceKind, () -> Long.MAX_VALUE);
    commitSetup(false);
    return foundWork();
  }

  /**
   * Asks the server whether a transaction is open. If not, Holdfast may run and end its own until
   * the application's next statement.
   */
  void find(SourceKind sourceKind, LongSupplier callAgeNanos) throws SQLException {
    direct = sourceKind == SourceKind.DIRECT || sourceKind == SourceKind.DIRECT_READ_ONLY;
    mark.setReadOnly(sourceKind == SourceKind.DIRECT_READ_ONLY);
    if (direct) {
      // The opening's commit ends any transaction of the pool, the driver or an earlier borrower.
      found = Found.NOTHING;
      return;
    }
    boolean sharing = sourceKind == SourceKind.SHARING;
    ServerTransaction open = dialect.findTransaction(runner, sharing);
    if (open.content() == Content.SNAPSHOT_OR_WORK && sourceKind == SourceKind.POOL) {
      // Its snapshot is older than the lock.
      found = Found.WORK;
      lent.commit();
      open = dialect.findTransaction(runner, sharing);
    }
    found = classify(open, sourceKind, callAgeNanos.getAsLong());
  }

  private static Found classify(ServerTransaction open, SourceKind sourceKind, long callAgeNanos) {
    if (open.content() != Content.SETUP) {
      return open.content() == Content.NOTHING ? Found.NOTHING : Found.WORK;
    }
    boolean predatesCall = open.ageNanos() > callAgeNanos;
    if (open.isMarked() && sourceKind != SourceKind.POOL && !predatesCall) {
      // A mark of this call shows that the connection has been lent again.
      return Found.WORK;
    }
    return !open.keepsSnapshot() ? Found.SETUP : predatesCall ? Found.OLD_SNAPSHOT : Found.SNAPSHOT;
  }

  /**
   * Ends a transaction without writes, and keeps the schema that a pool has selected in it.
   *
   * @param isOwn false if a wrapper that owns the transaction may ignore this
   */
  void commitSetup(boolean isOwn) throws SQLException {
    if (isKept()) {
      if (isOwn) {
        SqlTransactions.commit(connection, dialect);
      } else {
        lent.commit();
      }
      found =
          SqlTransactions.status(connection) == Status.IN_TRANSACTION ? Found.WORK : Found.NOTHING;
    }
  }

  /** See {@link SourceKind#DIRECT}. */
  boolean isDirect() {
    return direct;
  }

  /** Called when the application can reach past the proxy. */
  void expose() {
    direct = false;
  }

  /** Whether Holdfast has begun the transaction, and the application has not written in it. */
  boolean foundNothing() {
    return found == Found.NOTHING;
  }

  boolean foundWork() {
    return found == Found.WORK;
  }

  /** Whether the work continues a transaction that had no writes. */
  boolean isKept() {
    return found == Found.SETUP || keepsSnapshot();
  }

  boolean keepsSnapshot() {
    return found == Found.SNAPSHOT || keepsOldSnapshot();
  }

  boolean keepsOldSnapshot() {
    return found == Found.OLD_SNAPSHOT;
  }

  /** Called before a statement that may write, after which only the application commits. */
  void beforeWrite() {
    found = found == Found.NOTHING ? Found.UNKNOWN : found;
  }

  /** Adds the commit of Holdfast's own statements. */
  void commit(SqlBatch batch) {
    requireIdle();
    batch.commit();
  }

  void commit() throws SQLException {
    mark.forget();
    runner.run(this::commit);
  }

  /** Rolls back Holdfast's own statements. */
  void rollBack() throws SQLException {
    requireIdle();
    mark.forget();
    SqlTransactions.rollBack(connection, dialect);
  }

  /** Commits, and begins a transaction. Needs {@link Trait#BEGIN_RESTARTS}. */
  void start(SqlBatch batch, String characteristics) {
    requireIdle();
    batch.execute("START TRANSACTION" + characteristics);
  }

  private void requireIdle() {
    if (found != Found.NOTHING) {
      throw new IllegalStateException("The application may have work open on this connection");
    }
  }

  /** Rolls the application's work back after a failed check, even if a wrapper ignores that. */
  void abort() throws SQLException {
    if (!passOnRollback()) {
      SqlTransactions.rollBack(connection, dialect);
    }
  }

  /** Passes a rollback on to the wrappers, and returns whether the transaction has ended. */
  boolean passOnRollback() throws SQLException {
    try {
      mark.read(batch -> {});
    } catch (SQLException failedTransaction) {
      mark.see(Seen.UNREADABLE);
      LOGGER.log(Level.DEBUG, "Cannot read the transaction's mark", failedTransaction);
    }
    lent.rollback();
    Found left =
        classify(dialect.findTransaction(runner, true), SourceKind.SHARING, Long.MAX_VALUE);
    if (left == Found.WORK) {
      return false;
    }
    // Undo what the question has begun.
    if (left == Found.NOTHING) {
      dialect.afterFindingNothing(runner);
    } else {
      lent.commit();
    }
    return true;
  }
}
