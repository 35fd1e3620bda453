package dev.holdfast.guard.jdbc;

import dev.holdfast.Lease;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.FencedTransaction;
import dev.holdfast.guard.fence.call.Framework;
import dev.holdfast.guard.fence.call.ThreadCalls;
import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.call.TransactionState;
import dev.holdfast.guard.fence.protocol.Fencer;
import dev.holdfast.guard.fence.protocol.SystemClock;
import dev.holdfast.guard.fence.proxy.BorrowedConnection;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.SqlTransactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Borrows a connection for a {@code FencedDatabase} call, and ends its transaction. Used once, on
 * the caller's thread.
 */
final class PlainTransaction {

  static final String NOT_OWN =
      "its connection comes with auto-commit off, and may belong to an open transaction. Make the call"
          + " outside @Transactional and JTA. If it is outside, turn the pool's auto-commit on";

  private final PlainCall call;
  private boolean workReturned;

  /** A nested call also checks the leases of the calls around it. */
  PlainTransaction(Lease lease, Duration maxWait, Fencer fencer) {
    // All callers lock their guard rows in the order of the names.
    List<Lease> members =
        lease.members().stream().sorted(Comparator.comparing(Lease::name)).toList();
    PlainCall last =
        new PlainCall(members.get(0), maxWait, fencer, SystemClock.INSTANCE, enclosing());
    for (Lease member : members.subList(1, members.size())) {
      last = new PlainCall(member, maxWait, fencer, SystemClock.INSTANCE, last);
    }
    call = last;
  }

  private static @Nullable FencedCall enclosing() {
    FencedCall plain = ThreadCalls.plain();
    FencedCall method = ThreadCalls.method();
    return plain != null && (method == null || plain.callChain.includes(method)) ? plain : method;
  }

  /** The addresses of the stores in which this thread's fenced calls hold a lock of this name. */
  static List<String> storesHolding(String name) {
    FencedCall outer = enclosing();
    return outer == null
        ? List.of()
        : outer.callChain.stream()
            .filter(it -> it.lease.name().equals(name))
            .map(it -> it.store)
            .toList();
  }

  <T extends @Nullable Object, X extends Exception> T run(
      DataSource source, FencedDatabase.Function<T, X> work) throws SQLException, X {
    FencedCall outer = ThreadCalls.plain();
    ThreadCalls.setPlain(call);
    try {
      call.requireLeases();
      Connection borrowed = source.getConnection();
      // A failure to clean up must not make the caller repeat a committed transaction.
      try (SqlReset _ = () -> FencedTransaction.quietly(borrowed::close)) {
        return runOn(new FencedConnection(borrowed, source, Framework.NONE), work);
      }
    } catch (Exception failure) {
      call.explain(failure, workReturned);
      throw failure;
    } finally {
      ThreadCalls.setPlain(outer);
    }
  }

  private <T extends @Nullable Object, X extends Exception> T runOn(
      FencedConnection handler, FencedDatabase.Function<T, X> work) throws SQLException, X {
    handler.tracked().loan.begin();
    BorrowedConnection lent = new BorrowedConnection(handler);
    Connection connection = lent.newProxy();
    TrackedConnection tracked = handler.resolve();
    // Atomikos joins a JTA transaction, and turns auto-commit off, only at the first statement.
    tracked.target.createStatement().close();
    boolean autoCommit = connection.getAutoCommit();
    if (!autoCommit) {
      requireOwn(tracked);
    }

    tracked.setBorrower(call);
    try {
      connection.setAutoCommit(false);
      T result = work.call(connection);
      workReturned = true;
      commit(connection, tracked);
      FencedTransaction.quietly(() -> connection.setAutoCommit(autoCommit));
      return result;
    } catch (Throwable failure) {
      rollBack(connection, tracked, autoCommit);
      throw failure;
    } finally {
      handler.markReleased();
      tracked.setBorrower(null);
      lent.end();
    }
  }

  private static void rollBack(
      Connection connection, TrackedConnection tracked, boolean autoCommit) {
    try {
      if (!connection.getAutoCommit()) {
        connection.rollback();
      }
    } catch (SQLException | RuntimeException failure) {
      // The next borrower could commit the work.
      FencedTransaction.quietly(() -> SqlTransactions.abort(tracked.target));
      return;
    }
    FencedTransaction.quietly(() -> connection.setAutoCommit(autoCommit));
  }

  /**
   * No server shows a caller's transaction before its first statement, so only a pool is believed.
   */
  private void requireOwn(TrackedConnection tracked) throws SQLException {
    if (!tracked.isFreshFromPool()) {
      throw call.rejectAsUnfenceable(NOT_OWN, null);
    }
    try {
      Connection connection = tracked.target;
      if (tracked.transaction().opener.keepsSetup(call)) {
        // JDBC forbids this in a JTA transaction.
        connection.releaseSavepoint(connection.setSavepoint());
      } else {
        // Discards what an earlier borrower has abandoned. JDBC forbids this there too.
        connection.rollback();
      }
    } catch (SQLException error) {
      if (SqlDialect.hasState(error, "08") || SqlDialect.hasState(error, "57")) {
        throw error;
      }
      throw call.rejectAsUnfenceable(NOT_OWN, error);
    }
  }

  private void commit(Connection connection, TrackedConnection tracked) throws SQLException {
    call.throwIfCallChainRejected();
    tracked.unseenWrites.coverDriverObjects();
    if (!tracked.transaction().is(TransactionState.IDLE) && !connection.getAutoCommit()) {
      connection.commit();
    }
    tracked.callEnded(call, false, true);
    call.checkNormalReturn();
  }
}
