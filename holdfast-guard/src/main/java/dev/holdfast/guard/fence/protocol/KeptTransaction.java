package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.protocol.Session.Survey;
import dev.holdfast.guard.fence.replica.Server;
import dev.holdfast.guard.fence.table.GuardTable;
import dev.holdfast.guard.fence.table.GuardTable.Row;
import dev.holdfast.sql.KeptTransactionSql;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlSavepoint;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The steps of {@link LateOpening} for a transaction without writes that PostgreSQL had open. The
 * {@link Observation} of a joined transaction uses {@link #readSettledRows} too. Confined to the
 * connection's thread.
 */
final class KeptTransaction {
  private final Session session;
  private final KeptTransactionSql sql;
  private final List<Claim> claims;
  private final Claim last;
  private final AccessIntent intent;

  /** See {@link KeptTransactionSql#readLocker}. */
  private final Map<Claim, Long> lockers = new HashMap<>();

  KeptTransaction(Session session, List<Claim> claims, AccessIntent intent) {
    this.session = session;
    this.sql = (KeptTransactionSql) session.dialect;
    this.claims = claims;
    this.last = Claim.last(claims);
    this.intent = intent;
  }

  /** Reads the guard rows on a known primary, after any earlier holder that is committing. */
  ClaimQuery readSettledRows() throws SQLException {
    Server here = session.primaries.server();
    ClaimQuery rows = readRows();
    // Another transaction of this call may have locked a row, and cannot end meanwhile. After an
    // earlier read, a lock would erase the trace of a commit since then.
    List<Claim> awaited = new ArrayList<>(claims);
    awaited.removeIf(rows::showsToken);
    awaited.removeIf(it -> it.history.isRecordedOn(here) || it.history.hasReads());
    awaited = unsettled(rows, awaited);
    if (!awaited.isEmpty()) {
      if (mayWrite() && lockBriefly(awaited)) {
        // Readers lock the row beside each other, and validate no locker.
        awaited.removeIf(it -> !it.exclusive);
      }
      do {
        if (!haveLockersEnded(awaited)) {
          pause(session.lockedRow(last));
        }
        rows = readRows();
      } while (!haveLockersEnded(awaited));
    }
    return rows;
  }

  private RuntimeException outdated() {
    return last.rejectAsRetryable(
        "its connection came with an open transaction that may miss an earlier holder's commit."
            + " Begin the transaction after acquiring the lock, or use READ COMMITTED");
  }

  /** Those whose row may be changing. A query cannot tell that for a missing row. */
  private List<Claim> unsettled(ClaimQuery rows, List<Claim> some) throws SQLException {
    List<Claim> found = new ArrayList<>();
    for (Claim claim : some) {
      if (rows.row(claim).equals(Row.MISSING)
          || locker(claim) == KeptTransactionSql.SEVERAL_LOCKERS
          || !haveLockersEnded(List.of(claim))) {
        found.add(claim);
      }
    }
    return found;
  }

  /**
   * Waits for the rows' locks, and releases them. That fails if a row is newer than the snapshot.
   * Returns false in a read-only transaction.
   */
  private boolean lockBriefly(List<Claim> some) throws SQLException {
    SQLException error = tryInSavepoint(batch -> raise(batch, some), false);
    if (error != null && SqlDialect.isConflict(error)) {
      throw outdated();
    }
    if (error != null && !SqlDialect.hasState(error, "25006")) {
      throw error;
    }
    return error == null;
  }

  private void raise(SqlBatch batch, List<Claim> some) {
    some.forEach(
        it -> session.table.raise(batch, it.lease.name(), GuardTable.NO_TOKEN, false, () -> {}));
  }

  private ClaimQuery readRows() throws SQLException {
    ClaimQuery query = new ClaimQuery(session);
    session.run(batch -> {
      claims.forEach(it ->
          sql.readLocker(batch, session.table.name, it.lease.name(), id -> lockers.put(it, id)));
      query.readTokens(batch, claims);
      query.readTableId(batch);
    });
    return query;
  }

  long locker(Claim claim) {
    return lockers.getOrDefault(claim, 0L);
  }

  /** Whether the rows' last lockers have rolled back, or committed before the snapshot. */
  private boolean haveLockersEnded(List<Claim> some) throws SQLException {
    for (Claim claim : some) {
      if (locker(claim) > 0 && !session.runner.ask(sql.hasEnded(locker(claim)))) {
        return false;
      }
    }
    return true;
  }

  /** Waits before the next poll, which could not see more than a fixed snapshot. */
  void pause(String reason) throws SQLException {
    if (session.ownership.keepsSnapshot()) {
      throw outdated();
    }
    Objects.requireNonNull(intent.replicas()).pause(reason);
  }

  /** Commits a transaction above READ COMMITTED whose snapshot may lack an earlier commit. */
  void renewOldSnapshot(SetupOrigin origin) throws SQLException {
    if (!mayHaveOldSnapshot()) {
      return;
    }
    if (origin == SetupOrigin.BORROWER) {
      throw outdated();
    }
    long before = session.runner.row(sql.hashOfSettings())[0];
    session.ownership.commitSetup(false);
    if (!session.ownership.foundWork()) {
      long after = session.runner.row(sql.hashOfSettings())[0];
      session.ownership.rollBack();
      if (after != before) {
        throw last.rejectAsRetryable(
            "its connection came with an old snapshot, and ending that has discarded a SET LOCAL."
                + " Use READ COMMITTED, or declare the pool beneath the wrapper as a bean");
      }
    }
  }

  private boolean mayHaveOldSnapshot() throws SQLException {
    Survey survey = session.survey(session.lockTables(claims), false);
    boolean primary = !survey.readOnlyServer() && session.primaries.isKnown();
    // A replica's snapshot cannot wait for the lock to arrive.
    boolean replica = !primary && !intent.isWrite();
    if (!session.ownership.keepsOldSnapshot() && !replica) {
      return false;
    }
    List<Claim> expected = session.withLockRowIn(survey.tables(), claims);
    ClaimQuery grants = ClaimQuery.grants(session, expected);
    if (!expected.isEmpty() || !survey.tables().contains(session.table.name)) {
      return !grants.showsGrants(claims);
    }
    ClaimQuery rows = readRows();
    if (!primary) {
      return !rows.showsTokens(claims);
    }
    List<Claim> doubtful = unsettled(rows, claims);
    return !doubtful.isEmpty()
        && (!haveLockersEnded(doubtful)
            || tryInSavepoint(it -> raise(it, doubtful), false) != null);
  }

  /** Creates the guard table as part of the transaction, if that is allowed. */
  boolean createTable(Survey survey) throws SQLException {
    if (!mayWrite()
        || survey.readOnlyServer()
        || !session.fencer.createsTable(session.connection)
        || !(intent.isWrite() || session.primaries.isKnown())
        || session.hint.restoreTools.creatingTables(session.connection, false).isPresent()) {
      return false;
    }
    // If that fails, another call may have created it.
    return tryInSavepoint(batch -> batch.execute(session.table.definition(session.dialect)), true)
            == null
        || session.hasGuardTable(session.survey(session.lockTables(claims), false));
  }

  private boolean mayWrite() {
    return !intent.readOnly() && !intent.routed();
  }

  /** Returns the statements' error, if any, which then has not aborted the transaction. */
  private @Nullable SQLException tryInSavepoint(Consumer<SqlBatch> statements, boolean keep)
      throws SQLException {
    try (SqlSavepoint savepoint = SqlSavepoint.set(session.connection)) {
      try {
        session.run(batch -> {
          batch.limitLockWait(last.maxWait);
          statements.accept(batch);
        });
      } catch (SQLException error) {
        return error;
      }
      if (keep) {
        savepoint.keep();
      }
      return null;
    }
  }
}
