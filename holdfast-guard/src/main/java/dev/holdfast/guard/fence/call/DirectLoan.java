package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.protocol.SourceKind;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import java.sql.SQLException;

/**
 * Tracks whether a connection is {@linkplain SourceKind#DIRECT direct}. If so, the application's
 * read-only flag waits until the token is recorded. Like the connection, it is used by one thread
 * at a time.
 */
public final class DirectLoan {
  private final TrackedConnection connection;

  /** Whether only the proxy has had the connection since its loan, and no transaction has ended. */
  private boolean intact;

  /** Whether the driver has yet to receive {@code setReadOnly(true)}. */
  private boolean flagPostponed;

  DirectLoan(TrackedConnection connection) {
    this.connection = connection;
  }

  /** Called if the proxy has received the connection from the data source itself. */
  public void begin() {
    intact = true;
  }

  /** A failed rollback may have left work open, so only an unused transaction keeps the loan. */
  void onReplaced(FencedTransaction transaction) {
    intact &= transaction.is(TransactionState.IDLE);
  }

  boolean isDirect(FencedCall call) throws SQLException {
    return intact
        && !connection.isBypassed()
        && connection.router() == null
        && KnownPools.lendsUnprepared(connection.source)
        && call.fencer.reachesServerDirectly(connection.target);
  }

  /** Without auto-commit, the flag is what finds a broken connection before the method runs. */
  boolean canPostpone() throws SQLException {
    FencedCall call = connection.runningCall();
    FencedTransaction next = connection.transaction();
    return call != null
        && next.is(TransactionState.IDLE)
        && next.opener.fence() == null
        && isDirect(call)
        && (connection.sawBegin() || connection.target.getAutoCommit());
  }

  void postponeFlag() {
    flagPostponed = true;
  }

  boolean isFlagPostponed() {
    return flagPostponed;
  }

  /** Must precede each of the application's statements. */
  public void sendPostponed() throws SQLException {

    if (flagPostponed) {
      connection.sendReadOnlyFlag();
      flagPostponed = false;
    }
  }

  /** Called before the application gets an object that leads past the proxy. */
  public void end() throws SQLException {
    intact = false;
    connection.transaction().opener.ifOpen(TransactionFence::expose);
    sendPostponed();
  }
}
