package dev.holdfast.guard.fence.protocol;

import dev.holdfast.sql.LockRow;
import dev.holdfast.sql.ReplayBarrier;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The check before a commit, normally one batch. It shows each claim to be current, and locks its
 * rows, so that no later holder can read before the transaction has ended. Used once.
 *
 * <p>See {@code docs/internals/fencing.md} for the terms claim, proof, mark and guard row.
 */
final class CommitCheck {

  private final Session session;
  private final List<Claim> claims;
  private final Claim last;
  private final Proof proof;

  private boolean guardTableIsAbsent;

  CommitCheck(Session session, List<Claim> claims, Proof proof) {
    this.session = session;
    this.claims = claims;
    this.last = Claim.last(claims);
    this.proof = proof;
  }

  /**
   * Runs the check.
   *
   * @param counts selects the exclusive claims whose guard rows are updated, not only locked
   * @param mayWrite whether a missing guard row may be stored again
   * @param readsMark whether the transaction ends next, so that its mark can be read
   * @param further adds statements that follow the row locks
   */
  void run(Predicate<Claim> counts, boolean mayWrite, boolean readsMark, Consumer<SqlBatch> further)
      throws SQLException {
    List<Claim> tokens = proof.usesGuardTable() ? claims : List.of();
    ClaimQuery rows = new ClaimQuery(session);
    try {
      ReplayBarrier barrier = ReplayBarrier.prepare(session.connection);
      Consumer<SqlBatch> check =
          batch -> {
            batch.limitLockWait(last.maxWait);
            // Guard rows come first: waiting for one with a lock row locked would block the store.
            tokens.forEach(
                claim -> rows.lockToken(batch, claim, claim.exclusive && counts.test(claim)));
            proof.lockRows().stream()
                .sorted(Comparator.comparing(Claim::requireLockRow, LockRow.KEY_ORDER))
                .forEach(claim -> lockLockRow(batch, claim));
            further.accept(batch);
            // A guard table that was created meanwhile would lack the tokens, so its users could
            // commit during this transaction.
            guardTableIsAbsent =
                tokens.isEmpty()
                    && session.dialect.findNewTable(
                        batch, session.table.name, this::refuseNewTable);
          };
      if (readsMark) {
        session.mark.read(check);
      } else {
        session.run(check);
      }
      barrier.raise();
      if (tokens.isEmpty() && !guardTableIsAbsent && session.answersForGuardTable()) {
        refuseNewTable();
      }
      // Their rows are missing or have another token. Reading them under a lock rejects the latter.
      List<Claim> undecided = tokens.stream().filter(it -> !rows.admits(it)).toList();
      if (!undecided.isEmpty()) {
        if (!mayWrite) {
          throw last.rejectAsRetryable("its row in " + session.table.name + " has disappeared");
        }
        ClaimQuery.recordAndLock(session, undecided, last);
      }
    } catch (SQLException error) {
      throw diagnose(error, tokens);
    }
  }

  private static void lockLockRow(SqlBatch batch, Claim claim) {
    LockRow row = claim.requireLockRow();
    row.lock(
        batch,
        grant -> {
          if (grant != LockRow.Grant.VALID) {
            throw claim.reject(row.lost());
          }
        });
  }

  private void refuseNewTable() {
    throw last.rejectAsRetryable(
        "the guard table " + session.table.name + " was created during its transaction");
  }

  private SQLException diagnose(SQLException error, List<Claim> tokens) throws SQLException {
    if (SqlDialect.isConflict(error)
        && !session.dialect.isLockTimeout(error)
        && !session.ownership.foundWork()) {
      // Above READ COMMITTED, the conflict may mean that the lock has a new holder. Read the rows
      // again in a new transaction; the query rejects a claim that has been superseded.
      session.mark.forget();
      session.ownership.abort();
      ClaimQuery query = new ClaimQuery(session);
      session.run(batch -> {
        session.preparation.begin(batch, Duration.ZERO);
        query.readTokens(batch, tokens);
        query.readGrants(batch, proof.lockRows());
      });
      for (Claim claim : proof.lockRows()) {
        if (!query.showsGrant(claim)) {
          throw claim.reject(claim.requireLockRow().lost());
        }
      }
    } else if (tokens.isEmpty()
        && SqlDialect.isAccessError(error)
        && String.valueOf(error.getMessage()).contains(Session.unqualified(session.table.name))) {
      throw last.rejectAsUnfenceable(
          ("the database does not show this user whether the guard table %s exists, so its writers"
                  + " could be bypassed. Grant SELECT on the whole database, or create the table and"
                  + " grant SELECT, INSERT and UPDATE on it")
              .formatted(session.table.name),
          error);
    }
    return error;
  }
}
