package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.replica.GuardRowHistory;
import dev.holdfast.guard.fence.replica.Server;
import dev.holdfast.guard.fence.table.GuardTable.Row;
import dev.holdfast.guard.fence.table.Rejections;
import dev.holdfast.sql.KeptTransactionSql;
import dev.holdfast.sql.LockRow;
import dev.holdfast.sql.ParsingWrappers;
import dev.holdfast.sql.ReplayBarrier;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.Trait;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * The statements that ask a server to show claims, and their answers. A server that shows a claim
 * has the commits of all earlier holders. Used for one batch.
 */
final class ClaimQuery {

  private final Session session;
  private final Set<Claim> granted = new HashSet<>();
  private final Map<Claim, Row> locked = new LinkedHashMap<>();
  private final Map<Claim, Row> seen = new HashMap<>();

  /** The rows just before {@link #record} has stored the tokens, where that matters. */
  private final Map<Claim, Row> replaced = new HashMap<>();

  /** See {@link SqlDialect#tableId}; zero unless it was read. */
  private long tableId;

  ClaimQuery(Session session) {
    this.session = session;
  }

  /** Reads the guard rows now. */
  static ClaimQuery tokens(Session session, List<Claim> claims) throws SQLException {
    ClaimQuery query = new ClaimQuery(session);
    session.run(batch -> query.readTokens(batch, claims));
    return query;
  }

  /** Reads the lock rows now. */
  static ClaimQuery grants(Session session, List<Claim> claims) throws SQLException {
    ClaimQuery query = new ClaimQuery(session);
    session.run(batch -> query.readGrants(batch, claims));
    return query;
  }

  /** Records the tokens in the open transaction, which locks their rows. */
  static ClaimQuery recordAndLock(Session session, List<Claim> claims, Claim last)
      throws SQLException {
    return recordAndLock(session, claims, last, new ClaimQuery(session));
  }

  /** Also prepares {@link #isOnlyRaisedSince} the earlier query. */
  static ClaimQuery recordAndLock(
      Session session, List<Claim> claims, Claim last, ClaimQuery earlier) throws SQLException {
    for (Claim claim : claims) {
      session.table.requireFits(session.connection, claim.lease.fencingToken());
    }
    ClaimQuery query = new ClaimQuery(session);
    ReplayBarrier barrier = ReplayBarrier.prepare(session.connection);
    session.run(batch -> {
      batch.limitLockWait(last.maxWait);
      query.readTableIdFor(batch, claims);
      inRecordingOrder(claims)
          .forEach(claim -> query.record(batch, claim, earlier.row(claim).exists()));
      for (Claim claim : claims) {
        query.lockToken(batch, claim, false);
        batch.skipLastIf(() -> query.admits(claim));
      }
    });
    barrier.raise();
    if (!claims.stream().allMatch(query::admits)) {
      throw last.rejectAsRetryable("its token was not stored in " + session.table.name);
    }
    return query;
  }

  /** Adds a write of each token, which waits for an earlier holder that is committing. */
  void record(SqlBatch batch, List<Claim> claims) {
    readTableIdFor(batch, claims);
    inRecordingOrder(claims).forEach(claim -> record(batch, claim, false));
  }

  /** A reader's row lock would hide the last locker from a writer's claim of the same lease. */
  private static Stream<Claim> inRecordingOrder(List<Claim> claims) {
    return claims.stream().anyMatch(it -> it.history.hasReads())
        ? claims.stream().sorted(Comparator.comparing(it -> !it.exclusive))
        : claims.stream();
  }

  private void readTableIdFor(SqlBatch batch, List<Claim> claims) {
    if (claims.stream().anyMatch(it -> it.history.dependsOnTable())) {
      readTableId(batch);
    }
  }

  void readTableId(SqlBatch batch) {
    String query = session.dialect.tableId(session.table.name);
    if (query != null) {
      batch.query(query, row -> tableId = row[0]);
    }
  }

  long tableId() {
    return tableId;
  }

  private void record(SqlBatch batch, Claim claim, boolean needsReplacedRow) {
    if (session.parsedBySeata) {
      throw claim.rejectAsUnfenceable(ParsingWrappers.SEATA_IS_HIDDEN, null);
    }
    String name = claim.lease.name();
    GuardRowHistory history = claim.history;
    if (session.dialect instanceof KeptTransactionSql sql
        && claim.exclusive
        && history.awaitsFirstRecording(session.primaries.known())) {
      sql.lockAndReadLocker(
          batch,
          session.table.name,
          name,
          history.token(),
          inSameTable(history, history::requireKnownLocker));
      raise(batch, claim, needsReplacedRow);
      // After a rollback, the row names this transaction as its last locker.
      sql.readWriter(batch, session.table.name, name, inSameTable(history, history::acceptLocker));
    } else {
      raise(batch, claim, needsReplacedRow);
    }
  }

  private LongConsumer inSameTable(GuardRowHistory history, LongConsumer action) {
    return locker -> {
      if (!history.wasReadElsewhere(tableId)) {
        action.accept(locker);
      }
    };
  }

  private void raise(SqlBatch batch, Claim claim, boolean needsReplacedRow) {
    long token = claim.history.token();
    if (claim.exclusive && (needsReplacedRow || claim.history.needsReplacedRow())) {
      read(
          batch,
          List.of(claim),
          "",
          session.dialect.sql.forUpdate(),
          (_, row) -> {
            replaced.put(claim, row);
            locked.put(claim, row);
          });
    }
    session.table.raise(
        batch,
        claim.lease.name(),
        token,
        false,
        () -> {
          claim.history.tokenRaised();
          Row before = replaced.getOrDefault(claim, Row.MISSING);
          if (before.exists()) {
            // The row was locked, so the result needs no further query.
            locked.put(claim, new Row(token, before.checksOnceRaised(token)));
          }
        });
  }

  /**
   * Replaces {@link #record} and {@link #readRecordedTokens}. Only a raised token spares the read:
   * a reader needs the row's counter, and an insert may mean that the table has lost its key.
   */
  void claim(SqlBatch batch, Claim claim, String requirement) {
    Row raised = new Row(claim.history.token(), 1);
    session.table.claim(
        batch,
        claim.lease.name(),
        raised.token(),
        requirement,
        () -> {
          locked.put(claim, raised);
          seen.put(claim, raised);
        });
    readRecordedTokens(batch, List.of(claim), "");
    batch.skipLastIf(() -> admits(claim));
  }

  void readGrants(SqlBatch batch, List<Claim> claims) {
    claims.forEach(claim -> claim.requireLockRow().read(batch, grant -> note(claim, grant)));
  }

  void lockGrants(SqlBatch batch, List<Claim> claims) {
    claims.forEach(claim -> claim.requireLockRow().lock(batch, grant -> note(claim, grant)));
  }

  private void note(Claim claim, LockRow.Grant grant) {
    if (grant == LockRow.Grant.SUPERSEDED) {
      throw claim.reject(claim.requireLockRow().lost());
    }
    if (grant == LockRow.Grant.VALID) {
      granted.add(claim);
    }
  }

  /**
   * Adds the reads that follow {@link #record}.
   *
   * @param requirement see {@link Primaries#requirement}
   */
  void readRecordedTokens(SqlBatch batch, List<Claim> claims, String requirement) {
    read(
        batch,
        claims,
        requirement,
        session.dialect.sql.forUpdate(),
        (claim, row) -> {
          locked.put(claim, row);
          seen.put(claim, row);
        });
    if (session.dialect.has(Trait.ROUTED_QUERIES)) {
      // A router may send plain queries to another server than the locking ones.
      readTokens(batch, claims);
    }
  }

  /** Adds plain queries, which a router treats like the application's. */
  void readTokens(SqlBatch batch, List<Claim> claims) {
    readTokens(batch, claims, "", "");
  }

  void readTokens(SqlBatch batch, List<Claim> claims, String requirement, String lockingClause) {
    read(batch, claims, requirement, lockingClause, seen::put);
  }

  /** Adds a statement that locks the claim's row. With {@code count}, it counts a commit too. */
  void lockToken(SqlBatch batch, Claim claim, boolean count) {
    if (count) {
      Row accepted = new Row(claim.history.token(), 1);
      session.table.raise(
          batch, claim.lease.name(), accepted.token(), true, () -> locked.put(claim, accepted));
    } else {
      read(batch, List.of(claim), "", session.dialect.sql.forShare(), locked::put);
    }
  }

  /** Whether the claim's row is locked, and keeps its predecessors out. */
  boolean admits(Claim claim) {
    return lockedRow(claim).admits(claim.history.token());
  }

  private Row lockedRow(Claim claim) {
    return locked.getOrDefault(claim, Row.MISSING);
  }

  private Row replacedRow(Claim claim) {
    return replaced.getOrDefault(claim, lockedRow(claim));
  }

  /** Rejects a claim if a later holder has recorded its token. */
  private void read(
      SqlBatch batch,
      List<Claim> claims,
      String requirement,
      String lockingClause,
      BiConsumer<Claim, Row> result) {
    for (Claim claim : claims) {
      session.table.read(
          batch,
          claim.lease.name(),
          requirement,
          lockingClause,
          row -> {
            if (row.token() > claim.lease.fencingToken()) {
              throw claim.reject(
                  Rejections.explain(claim.lease, row.token(), session.table, session.connection));
            }
            result.accept(claim, row);
          });
    }
  }

  /** Whether {@link #record} has stored every token. If so, notes the rows in the claims. */
  boolean noteRecorded(List<Claim> claims, Server server) {
    for (Claim claim : claims) {
      if (!admits(claim)) {
        return false;
      }
      if (claim.history.wasReadElsewhere(server, tableId)) {
        claim.history.recordedElsewhere(server, lockedRow(claim));
      } else {
        claim.history.recorded(server, replacedRow(claim), lockedRow(claim));
      }
    }
    return true;
  }

  /** Like {@link #noteRecorded}, after {@link #recordAndLock}. */
  void noteUncommitted(Server server) {
    locked.forEach((claim, row) -> {
      if (claim.history.wasReadElsewhere(server, tableId)) {
        claim.history.recordedElsewhere(server, null);
      } else {
        claim.history.recordedUncommitted(server, replacedRow(claim), row);
      }
    });
  }

  /** Whether recording the claim's token accounts for all changes since the earlier query. */
  boolean isOnlyRaisedSince(ClaimQuery earlier, Claim claim) {
    Row before = earlier.row(claim);
    long token = claim.history.token();
    return lockedRow(claim).checks() == before.checksOnceRaised(token)
        && !(before.exists() && replacedRow(claim).showsWriterSince(before, token));
  }

  Row row(Claim claim) {
    return seen.getOrDefault(claim, Row.MISSING);
  }

  boolean isBehind(Server server, List<Claim> claims) {
    return claims.stream()
        .anyMatch(it -> !(it.exclusive && showsToken(it)) && it.history.isBehind(server, row(it)));
  }

  boolean showsGrant(Claim claim) {
    return granted.contains(claim);
  }

  boolean showsGrants(List<Claim> claims) {
    return granted.containsAll(claims);
  }

  boolean showsTokens(List<Claim> claims) {
    return claims.stream().allMatch(this::showsToken);
  }

  boolean showsToken(Claim claim) {
    return claim.history.isShownBy(row(claim));
  }
}
