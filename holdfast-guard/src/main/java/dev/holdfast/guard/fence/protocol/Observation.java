package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.protocol.Proof.Access;
import dev.holdfast.guard.fence.replica.GuardRowHistory;
import dev.holdfast.guard.fence.replica.Server;
import dev.holdfast.guard.fence.table.GuardTable.Row;
import dev.holdfast.sql.KeptTransactionSql;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlDialect.RowLock;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Proves claims on a known primary, inside a transaction that Holdfast must not commit. Storing a
 * token there would lock its row until the transaction ends. So the row is only read, after any
 * earlier holder that is committing, and {@link GuardRowHistory} requires that version when the
 * token is stored before the commit.
 */
final class Observation {

  private Observation() {}

  /**
   * Reads the guard rows, and leaves them unlocked.
   *
   * @param isFirst whether the transaction cannot have stored a token yet
   * @return null if the tokens must be stored at once after all
   */
  static @Nullable Access run(
      Session session, List<Claim> claims, AccessIntent intent, boolean isFirst)
      throws SQLException {
    Server here = session.primaries.server();
    KeptTransaction lockers =
        session.dialect instanceof KeptTransactionSql
            ? new KeptTransaction(session, claims, intent)
            : null;
    ClaimQuery rows =
        lockers == null ? readUnlockedRows(session, claims, intent) : lockers.readSettledRows();
    if (rows == null
        || (!session.ownership.isKept()
            && claims.stream().anyMatch(it -> isAnotherRow(it, here, rows)))) {
      return null;
    }
    for (Claim claim : claims) {
      Row row = rows.row(claim);
      if (!rows.showsToken(claim)) {
        claim.history.readIn(here, rows.tableId());
        claim.history.readOnPrimary(here, row, lockers == null ? 0 : lockers.locker(claim));
      } else if (isFirst
          && claim.exclusive
          && !claim.history.wasReadElsewhere(here, rows.tableId())) {
        claim.history.recorded(here, row, row);
      }
    }
    if (rows.showsTokens(claims)) {
      return intent.routed() ? Access.READ_ONLY : Access.WRITABLE;
    }
    return intent.routed() ? Access.UNCONFIRMED : Access.DEFERRED;
  }

  /** Whether the claim knows only a row of another schema, and so has not waited for this one. */
  private static boolean isAnotherRow(Claim claim, Server here, ClaimQuery rows) {
    GuardRowHistory history = claim.history;
    return !rows.showsToken(claim)
        && (history.hasReadsOn(here)
            ? history.wasReadElsewhere(here, rows.tableId())
            : history.isRecordedOn(here));
  }

  /** Waits for a holder that is committing to a server which may be a primary, where possible. */
  static void tryAwaitLockers(Session session, List<Claim> claims, AccessIntent intent)
      throws SQLException {
    try {
      boolean _ = awaitLockers(session, claims, intent);
    } catch (SQLException error) {
      // A replica's user may only read, and a replica may lack the table so far.
      if (!SqlDialect.isAccessError(error)) {
        throw error;
      }
    }
  }

  /** Returns false if the database cannot tell whether a row is locked. */
  private static boolean awaitLockers(Session session, List<Claim> claims, AccessIntent intent)
      throws SQLException {
    Server here = session.primaries.server();
    for (Claim claim : claims) {
      // It has waited before, and the row may now be locked by another of its own transactions.
      if (claim.history.isRecordedOn(here) || claim.history.hasReadsOn(here)) {
        continue;
      }
      RowLock lock;
      while ((lock = session.table.probe(session.runner, claim.lease.name(), claim.maxWait))
          == RowLock.HELD) {
        Objects.requireNonNull(intent.replicas()).pause(session.lockedRow(claim));
      }
      if (lock == RowLock.UNKNOWN) {
        return false;
      }
    }
    return true;
  }

  private static @Nullable ClaimQuery readUnlockedRows(
      Session session, List<Claim> claims, AccessIntent intent) throws SQLException {
    if (!claims.stream().allMatch(StoreCheck::isAvailable)
        || !awaitLockers(session, claims, intent)) {
      return null;
    }
    ClaimQuery rows = new ClaimQuery(session);
    session.run(batch -> {
      rows.readTokens(batch, claims);
      rows.readTableId(batch);
    });
    return rows;
  }
}
