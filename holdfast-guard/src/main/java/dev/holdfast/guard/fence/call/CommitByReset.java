package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.lease.DatabaseLock;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.sql.SqlDialect;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;

/**
 * Saves a round trip under a lock on MariaDB and MySQL. A framework commits and then turns
 * auto-commit on again, but that second statement alone would commit too. So it is sent in place of
 * the first, and undone if the application goes on to use the connection. Like the connection, it
 * is used by one thread at a time.
 */
public final class CommitByReset {
  private final TrackedConnection connection;

  /** Whether auto-commit is on, although the application takes it to be off. */
  private boolean pending;

  CommitByReset(TrackedConnection connection) {
    this.connection = connection;
  }

  /** Commits the open transaction in either way. */
  void commit() throws SQLException {
    if (!isPossible()) {
      connection.target.commit();
      return;
    }
    try {
      connection.target.setAutoCommit(true);
      pending = true;
    } catch (SQLException failure) {
      // A driver that takes auto-commit to be on would refuse the rollback.
      FencedTransaction.quietly(() -> connection.target.setAutoCommit(false));
      // As after a commit, the exception must not invite a retry.
      throw SqlDialect.hasState(failure, "08")
          ? new SQLNonTransientConnectionException(
              "The connection has failed during a commit, whose outcome is unknown",
              "08007",
              failure)
          : failure;
    }
  }

  /** Nothing between the proxy and the server may treat the two statements differently. */
  private boolean isPossible() throws SQLException {
    return connection.sawBegin()
        && (connection.isManaged() || connection.isBorrowed())
        && !connection.isBypassed()
        && !connection.unseenWrites.hasLentDriverObjects()
        && isDirectUnderLock()
        && connection.guard.hasOnlyPlainStatements()
        && connection.isPooled()
        && KnownPools.lendsUnprepared(connection.source);
  }

  private boolean isDirectUnderLock() throws SQLException {
    DatabaseLock taken = connection.guard.takenLock();
    return connection.transaction().opener.fenceIs(TransactionFence::isDirect)
        || (taken != null && taken.isTakenDirectly());
  }

  public boolean isPending() {
    return pending;
  }

  /** Must precede every further use of the connection or its statements. */
  public void undo() throws SQLException {
    if (pending) {
      connection.target.setAutoCommit(false);
      pending = false;
    }
  }

  /** Called for the framework's own reset. Returns whether that has already been sent. */
  boolean consume() {
    boolean wasSent = pending;
    pending = false;
    return wasSent;
  }
}
