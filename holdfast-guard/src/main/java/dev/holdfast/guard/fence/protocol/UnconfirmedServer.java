package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.protocol.Proof.Access;
import dev.holdfast.guard.fence.replica.Primaries;
import dev.holdfast.guard.fence.replica.Server;
import java.sql.SQLException;
import java.util.List;

/**
 * The steps on a server that lacks the tokens, and to which {@link Primaries} may forbid writing.
 * Its rows are only read, until the application writes there. Confined to the connection's thread.
 */
final class UnconfirmedServer {

  private final Session session;
  private final Primaries primaries;
  private final List<Claim> claims;

  UnconfirmedServer(Session session, List<Claim> claims) {
    this.session = session;
    this.primaries = session.primaries;
    this.claims = claims;
  }

  /** Whether the claims have seen another server that this one could follow. */
  boolean mayFollowAnother() throws SQLException {
    return Claim.last(claims).history.hasSourceOf(primaries.server());
  }

  /**
   * Prepares a read from a server that is not a known primary. It waits until the server has caught
   * up with those that it could follow. One that stays behind may be another tenant's primary, so
   * the call continues, and {@link Claim#requireFreshReads} rejects it unless it writes there.
   *
   * @param rows reads the guard rows afresh
   * @return {@code READ_ONLY} if replication has delivered the tokens, {@code WRITABLE} if they
   *     should be recorded here after all, and otherwise {@code UNCONFIRMED}
   */
  Access observe(AccessIntent intent, SqlSupplier<ClaimQuery> rows) throws SQLException {
    Server here = primaries.server();
    if (claims.stream().anyMatch(it -> it.history.isRecordedOn(here))) {
      // The same database, under a second address.
      primaries.admit();
      return Access.WRITABLE;
    }
    ReplicaWait replicas = intent.replicas();
    boolean waits = primaries.mayReceiveTokens();
    if (replicas != null
        && waits
        && !claims.stream().allMatch(it -> it.history.isRecordedOnSourceOf(here))) {
      replicas.consultPrimaries(here.subscribesToTokens());
    }
    ClaimQuery query = rows.get();
    while (replicas != null && waits && query.isBehind(here, claims) && replicas.tryPause()) {
      query = rows.get();
    }
    boolean follows = mayFollowAnother();
    if (follows && query.showsTokens(claims)) {
      primaries.receivedToken();
      return Access.READ_ONLY;
    }
    if (intent.isWrite() && !(waits && follows)) {
      primaries.admit();
      return Access.WRITABLE;
    }
    for (Claim claim : claims) {
      if (replicas != null) {
        claim.history.read(here, query.row(claim));
        if (waits) {
          claim.history.giveUpIfBehind(here, query.row(claim));
        }
      }
      claim.history.see(here, query.row(claim));
    }
    return Access.UNCONFIRMED;
  }

  /** Called before a statement that needs the tokens here, although it may write no real table. */
  void refuseIfReplica() throws SQLException {
    if (!primaries.isKnown() && mayFollowAnother() && !session.writes.hasWritten().orElse(false)) {
      throw Claim.last(claims)
          .rejectAsUnfenceable(
              "it runs a procedure or DDL on a server that may be a replica, and lacks its token."
                  + " Set read_only on replicas",
              null);
    }
  }

  /** Records the tokens in a transaction that was only observed, and has turned out to write. */
  void confirm() throws SQLException {
    primaries.admit();
    Server here = primaries.server();
    // Locking a settled row could wait for another transaction of its holder.
    List<Claim> pending =
        claims.stream()
            .filter(it -> !(session.joined && it.history.isSettledOn(here) && it.isRecorded()))
            .toList();
    if (!pending.isEmpty()) {
      ClaimQuery.recordAndLock(session, pending, Claim.last(claims)).noteUncommitted(here);
    }
  }

  /** Rejects the claims if another holder has come between the reads of an observed transaction. */
  void requireUnchanged() throws SQLException {
    ClaimQuery query = ClaimQuery.tokens(session, claims);
    for (Claim claim : claims) {
      if (!claim.history.isRecordedOn(primaries.server())) {
        claim.history.read(primaries.server(), query.row(claim));
      }
    }
  }
}
