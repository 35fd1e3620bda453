package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.protocol.Proof.Access;
import dev.holdfast.guard.fence.protocol.Session.Survey;
import dev.holdfast.sql.Trait;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Obtains the {@link Proof} inside a transaction that has run statements, and so cannot be
 * committed first: a claim has joined it, it has switched to another schema, or a wrapper has begun
 * it. If it has to record a token, the guard row stays locked until it ends. An {@link Observation}
 * avoids that in a joined or kept transaction.
 */
final class LateOpening {

  private LateOpening() {}

  /**
   * Proves the claims.
   *
   * @param earlier the proof of the first {@code proven} claims, whose list of lock rows is
   *     extended. Repeating their statements would make a loop over many locks quadratic
   * @param isFirst whether the transaction has had no proof
   * @param defers whether it is a joined transaction that can store its tokens in the check
   */
  static Proof run(
      Session session,
      List<Claim> claims,
      AccessIntent intent,
      @Nullable Proof earlier,
      int proven,
      boolean isFirst,
      boolean defers)
      throws SQLException {
    Claim last = Claim.last(claims);
    List<Claim> added = claims.subList(proven, claims.size());
    boolean wasGuarded = earlier != null && earlier.usesGuardTable();
    List<Claim> lockRows = earlier == null ? new ArrayList<>() : earlier.lockRows();
    boolean guarded = wasGuarded;
    boolean readOnlyServer = false;
    KeptTransaction kept =
        session.ownership.isKept()
            ? new KeptTransaction(session, wasGuarded ? added : claims, intent)
            : null;
    if (!wasGuarded || !session.lockTables(added).isEmpty()) {
      Survey survey = session.survey(session.lockTables(added), false);
      readOnlyServer = survey.readOnlyServer();
      List<Claim> expected = session.withLockRowIn(survey.tables(), added);
      ClaimQuery query = ClaimQuery.grants(session, expected);
      for (Claim claim : expected) {
        if (query.showsGrant(claim)) {
          lockRows.add(claim);
        } else {
          claim.requireHeldInStore();
        }
      }
      guarded |= survey.tables().contains(session.table.name);
      if (!guarded && session.lockRowsSuffice(lockRows.size(), claims)) {
        last.foundLockRowsOnly(kept != null && !readOnlyServer && !intent.routed());
        return Proof.of(!readOnlyServer && !intent.routed(), lockRows, false);
      }
      if (!guarded
          && !session.hasGuardTable(survey)
          && !(kept != null && kept.createTable(survey))) {
        boolean mayLag = !query.showsGrants(expected) || (readOnlyServer && last.isRecorded());
        if (kept != null && mayLag && (readOnlyServer || !intent.isWrite())) {
          kept.pause(ReplicaWait.LAGS);
          lockRows.removeAll(added);
          return run(session, claims, intent, earlier, proven, isFirst, defers);
        }
        if (!query.showsGrants(expected)) {
          throw last.rejectAsUnfenceable(
              session.ownership.foundWork() || session.ownership.keepsSnapshot()
                  ? "its connection has an open transaction whose snapshot lacks the lock. Acquire the lock"
                      + " before that transaction's first statement"
                  : session.missingGuardTable(),
              null);
        }
        return Proof.none(session.missingGuardTable());
      }
    }
    List<Claim> tokens = wasGuarded ? added : claims;
    boolean wasRecorded = earlier != null && wasGuarded && earlier.access() == Access.WRITABLE;
    boolean primary = wasRecorded || (!readOnlyServer && session.primaries.isKnown());
    if ((session.ownership.foundWork() || kept != null)
        && !(kept != null && primary)
        && (earlier == null || wasRecorded)
        && ClaimQuery.tokens(session, tokens).showsTokens(tokens)) {
      return Proof.of(primary && !intent.routed(), lockRows, true);
    }
    if (!primary) {
      if (defers && !readOnlyServer && !intent.isWrite()) {
        Observation.tryAwaitLockers(session, tokens, intent);
      }
      Access access =
          new UnconfirmedServer(session, tokens)
              .observe(intent, () -> ClaimQuery.tokens(session, tokens));
      if (access == Access.UNCONFIRMED
          && readOnlyServer
          && !new UnconfirmedServer(session, tokens).mayFollowAnother()) {
        throw last.rejectAsUnfenceable(
            "its open transaction reads from a replica whose primary is unknown", null);
      }
      if (access != Access.WRITABLE) {
        return new Proof(wasGuarded ? Access.UNCONFIRMED : access, lockRows, true, null);
      }
    }
    Access observed =
        defers || (kept != null && primary)
            ? Observation.run(session, tokens, intent, isFirst)
            : null;
    if (observed != null) {
      boolean staysDeferred = observed == Access.WRITABLE && wasGuarded && !wasRecorded;
      return new Proof(staysDeferred ? Access.DEFERRED : observed, lockRows, true, null);
    }
    return record(session, wasRecorded ? added : claims, intent, lockRows);
  }

  private static Proof record(
      Session session, List<Claim> tokens, AccessIntent intent, List<Claim> lockRows)
      throws SQLException {
    Claim last = Claim.last(tokens);
    if ((intent.readOnly() || intent.routed()) && !intent.isWrite()) {
      if (!ClaimQuery.tokens(session, tokens).showsTokens(tokens)) {
        throw last.rejectAsUnfenceable(
            "its read-only transaction has switched to a schema whose guard table lacks its token."
                + " Select the schema with Connection.setSchema before the first statement, or give"
                + " a JdbcGuard bean a schema-qualified table name",
            null);
      }
      return Proof.of(false, lockRows, true);
    }
    boolean ignoresSnapshot = session.dialect.has(Trait.LOCKS_IGNORE_SNAPSHOT);
    ClaimQuery before = ClaimQuery.tokens(session, ignoresSnapshot ? tokens : List.of());
    ClaimQuery locked =
        session.withoutAborting(() -> ClaimQuery.recordAndLock(session, tokens, last, before));
    session.storedLate = true;
    if (ignoresSnapshot
        && !tokens.stream().allMatch(it -> locked.isOnlyRaisedSince(before, it))
        && session.connection.getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED) {
      throw last.rejectAsRetryable(
          "its row in " + session.table.name + " has changed since its snapshot was taken");
    }
    locked.noteUncommitted(session.primaries.server());
    return Proof.of(true, lockRows, true);
  }
}
