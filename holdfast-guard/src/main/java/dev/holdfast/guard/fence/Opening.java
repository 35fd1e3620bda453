package dev.holdfast.guard.fence;

import dev.holdfast.guard.fence.Proof.Access;
import dev.holdfast.guard.fence.Session.Survey;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Obtains the {@link Proof} before a transaction's first statement, in short transactions of its
 * own on the same connection. It commits the tokens, so that earlier holders can no longer commit
 * and no row stays locked during the work. Used once.
 */
final class Opening {

  private static final int MAX_ATTEMPTS = 3;

  static final String REPLICA_LAGS =
      "the read replica has not caught up with the primary, so it could return data that is older"
          + " than the lock";

  private final Session session;
  private final Connection connection;
  private final List<Claim> claims;
  private final Claim last;
  private final Use use;

  /** Whether the last batch has also prepared the application's transaction. */
  boolean prepared;

  /** Whether a missing guard table would be created if the application wrote here. */
  boolean creationDeferred;

  /** Whether a replica was accepted for its rows' versions, without the tokens. */
  private boolean caughtUpWithoutTokens;

  Opening(Session session, List<Claim> claims, Use use) {
    this.session = session;
    this.connection = session.connection;
    this.claims = claims;
    this.last = claims.get(claims.size() - 1);
    this.use = use;
  }

  /** With {@code prepare}, it may also {@linkplain Session#beginWork begin} the work. */
  Proof run(@Nullable Span prepare) throws SQLException {
    if (use.routed()) {
      return discover(false);
    }
    if (!use.readOnly()) {
      return onThisServer(prepare);
    }
    // The flag can select another server, as with a replication: URL. Record without it, and then
    // require the server that answers with it to show the claims.
    Proof proof;
    connection.setReadOnly(false);
    try (SqlReset unusedFlag = () -> connection.setReadOnly(true);
        SqlReset unusedTimeout = session::restoreIdleTimeout) {
      proof = rollBackOnFailure(() -> onThisServer(null));
    }
    if (proof.access() != Proof.Access.NONE) {
      awaitShown(proof.usesGuardTable() ? List.of() : proof.lockRows(), REPLICA_LAGS);
    }
    return proof;
  }

  private Proof onThisServer(@Nullable Span prepare) throws SQLException {
    // A pool's read-only flag usually marks a replica. MySQL's driver needs a round trip to report
    // the flag, but enforces it.
    boolean enforced = connection.getMetaData().getDriverName().startsWith("MySQL Connector");
    Set<String> tables = session.hint.tables;
    if (tables != null && (enforced || !connection.isReadOnly())) {
      Proof proof = confirm(tables, prepare);
      if (proof != null) {
        prepared = prepare != null;
        return proof;
      }
    }
    return discover(!connection.isReadOnly());
  }

  /**
   * The usual case, in one batch: a primary that has these tables and shows all claims. Returns
   * null if anything else is found.
   */
  private @Nullable Proof confirm(Set<String> tables, @Nullable Span prepare) throws SQLException {
    List<Claim> lockRows = session.withLockRowIn(tables, claims);
    boolean guarded = tables.contains(session.table.name);
    if (!guarded && !session.lockRowsSuffice(lockRows.size(), claims)) {
      return null;
    }
    List<Server> primaries = session.hint.primaries;
    if (guarded
        && primaries.size() != 1
        && claims.stream().anyMatch(it -> it.sightings.dependsOnServer())) {
      // The batch does not tell which of them has answered, and earlier reads depend on that.
      return null;
    }
    String requirement = Primaries.requirement(session.dialect, primaries);
    Set<String> absent = session.lockTables(claims);
    absent.add(session.table.name);
    absent.removeAll(tables);
    // Reading a recorded token is enough, and does not wait for this holder's other transactions.
    Map<Boolean, List<Claim>> byRecorded =
        claims.stream()
            .filter(unused -> guarded)
            .collect(Collectors.partitioningBy(it -> it.exclusive && it.isRecorded()));
    List<Claim> recorded = byRecorded.getOrDefault(true, List.of());
    List<Claim> unrecorded = byRecorded.getOrDefault(false, List.of());
    Probe probe = new Probe(session);
    AtomicBoolean changed = new AtomicBoolean();
    try {
      session.run(
          batch -> {
            if (!unrecorded.isEmpty()) {
              record(batch, probe, unrecorded, lockRows, requirement);
            } else {
              begin(batch, Duration.ZERO);
              probe.readGrants(batch, lockRows);
            }
            // Pgpool-II may send this query to a standby, and PostgreSQL's check writes only after
            // a write.
            probe.readTokens(batch, recorded, session.dialect.isInnoDb() ? requirement : "", "");
            absent.forEach(table -> batch.findTable(table, () -> changed.set(true)));
            session.ownership.commit(batch);
            if (prepare != null) {
              session.beginWork(batch, prepare, lockRows);
            }
          });
      if (!changed.get()
          && probe.showsGrants(lockRows)
          && (unrecorded.isEmpty()
              || probe.noteRecorded(unrecorded, primaries.get(primaries.size() - 1)))
          && (!guarded || probe.showsTokens(claims))) {
        last.lockRowsSuffice |= !guarded;
        return Proof.of(true, lockRows, guarded);
      }
      session.ownership.rollBack();
    } catch (SQLException error) {
      // If the error has nothing to do with the hint, discover meets it again.
      if (session.dialect.isLockTimeout(error) || !tryRollBack(error)) {
        throw error;
      }
    }
    session.restoreIdleTimeout();
    return null;
  }

  /** Finds out step by step what the connection leads to. */
  private Proof discover(boolean mayWrite) throws SQLException {
    Survey survey = session.survey(session.lockTables(claims), true);
    boolean writable = mayWrite && !survey.readOnlyServer();
    List<Claim> expected = session.withLockRowIn(survey.tables(), claims);
    Probe probe = findGrants(expected, writable);
    List<Claim> lockRows = expected.stream().filter(probe::showsGrant).toList();
    expected.stream().filter(it -> !probe.showsGrant(it)).forEach(Session::requireHeldInStore);
    boolean listed = survey.tables().contains(session.table.name);
    if (!listed && session.lockRowsSuffice(lockRows.size(), claims)) {
      last.lockRowsSuffice |= writable;
      remember(writable, survey.tables());
      return Proof.of(writable, lockRows, false);
    }
    boolean guarded = session.hasGuardTable(survey);
    boolean mayLag = lockRows.size() < expected.size() || (use.routed() && last.lockRowsSuffice);
    boolean unknown =
        (writable || (use.routed() && !last.isRecorded() && !survey.readOnlyServer()))
            && !session.primaries.isKnown();
    session.ownership.rollBack();
    if (unknown && (guarded || !mayLag)) {
      Access access = session.primaries.observe(claims, use, this::readLatestRows);
      unknown = access != Access.WRITABLE;
      if (unknown && (guarded || access == Access.READ_ONLY)) {
        return new Proof(access, lockRows, true, null);
      }
    }

    creationDeferred =
        !guarded
            && writable
            && unknown
            && !use.isWrite()
            && session.fencer.createsTable(connection);
    if (guarded || (writable && !creationDeferred && tryToCreateGuardTable())) {
      boolean recorded = writable && record(lockRows);
      Set<String> tables = new HashSet<>(survey.tables());
      tables.add(session.table.name);
      remember(recorded && lockRows.size() == expected.size(), tables);
      return awaitTokens(recorded, lockRows);
    }
    if (use.routed() && last.isRecorded()) {
      // The primary has the guard table, so this replica has yet to receive it.
      return awaitTokens(false, lockRows);
    }
    if (!mayLag || use.replicas() == null || (writable && use.isWrite())) {
      return Proof.none(session.missingGuardTable());
    }
    // MariaDB and MySQL replicas accept writes by default, so even a writable server may be one.
    List<Claim> awaited = use.routed() && last.lockRowsSuffice ? claims : expected;
    awaitShown(
        awaited,
        REPLICA_LAGS
            + ". If this is not a replica of the lock's database, create the guard table there, for"
            + " example with "
            + (session.fencer.creation == Fencer.Creation.ON_REQUEST
                ? "FencedDatabase.createGuardTable()"
                : "holdfast.jdbc.initialize-schema=always"));
    return session.lockRowsSuffice(awaited.size(), claims)
        ? Proof.of(writable, awaited, false)
        : Proof.none(session.missingGuardTable());
  }

  /** Reads the guard rows without writing. */
  private Probe readLatestRows() throws SQLException {
    // Waits for a holder that is committing. On a replica, the lock would hold up replication.
    boolean locks = session.dialect.isInnoDb() && !session.primaries.mayFollowAnother(claims);
    Probe probe = new Probe(session);
    try {
      session.run(
          batch -> {
            begin(batch, Duration.ZERO);
            batch.limitLockWait(last.maxWait);
            probe.readTokens(batch, claims, "", locks ? session.dialect.forShare() : "");
            session.ownership.commit(batch);
          });
    } catch (SQLException error) {
      if (!session.dialect.isMissingTable(error) || !tryRollBack(error)) {
        throw error;
      }
    }
    return probe;
  }

  private Probe findGrants(List<Claim> expected, boolean writable) throws SQLException {
    Probe plain = read(expected, List.of());
    if (plain.showsGrants(expected) || !writable || session.dialect != SqlDialect.POSTGRESQL) {
      return plain;
    }
    // A router may have sent the plain queries to a lagging standby, but not the locking ones.
    Probe locking = new Probe(session);
    session.run(
        batch -> {
          begin(batch, session.idleTimeout(expected));
          batch.limitLockWait(last.maxWait);
          locking.lockGrants(batch, expected);
          session.ownership.commit(batch);
        });
    List<Claim> granted = expected.stream().filter(locking::showsGrant).toList();
    if (!granted.isEmpty() && use.replicas() != null) {
      awaitShown(granted, REPLICA_LAGS);
    }
    return locking;
  }

  private void remember(boolean usual, Set<String> tables) throws SQLException {
    if (usual) {
      if (session.hint.tables == null && session.dialect == SqlDialect.POSTGRESQL) {
        testCommitInBatch();
      }
      session.hint.tables = Set.copyOf(tables);
    }
  }

  /**
   * A driver that rejects it may fail only the next statement, which must not be the application's.
   */
  private void testCommitInBatch() throws SQLException {
    try (SqlReset unused = session.ownership::rollBack) {
      session.run(batch -> begin(batch, Duration.ZERO));
      session.run(batch -> batch.query("SELECT 1", row -> {}));
    } catch (SQLException error) {
      if (!session.hint.batchesRefused.get()) {
        throw error;
      }
    }
  }

  private boolean tryToCreateGuardTable() throws SQLException {
    if (!session.fencer.createsTable(connection)) {
      return false;
    }
    if (session.fencer.yieldsToRestore(session)) {
      throw last.rejectAsRetryable(
          "its guard table is missing while psql or pg_restore may be restoring the database");
    }
    try {
      session.fencer.createTable(session);
      session.primaries.admit();
      return true;
    } catch (SQLException refused) {
      System.getLogger(Opening.class.getName())
          .log(System.Logger.Level.DEBUG, "Cannot create the guard table", refused);
      return false;
    }
  }

  /** Commits the tokens. Returns false if this user may not write them, and need not. */
  private boolean record(List<Claim> lockRows) throws SQLException {
    Server server = session.primaries.server();
    for (Claim claim : claims) {
      session.table.requireFits(connection, claim.lease.fencingToken());
    }
    session.ownership.rollBack();
    for (int attempt = 1; ; attempt++) {
      Probe probe = new Probe(session);
      try {
        session.run(
            batch -> {
              record(
                  batch,
                  probe,
                  claims,
                  lockRows,
                  Primaries.requirement(session.dialect, List.of()));
              session.ownership.commit(batch);
            });
        if (probe.noteRecorded(claims, server)) {
          return true;
        }
      } catch (SQLException error) {
        boolean denied = SqlDialect.isAccessError(error) && !use.isWrite();
        boolean conflict =
            SqlDialect.isConflict(error) || GuardTable.isLostInsertRace(session.dialect, error);
        if (session.dialect.isLockTimeout(error) || !(denied || conflict) || !tryRollBack(error)) {
          throw error;
        }
        if (denied) {
          return false;
        }
      }
      if (attempt == MAX_ATTEMPTS) {
        throw last.rejectAsRetryable("its token was not stored in " + session.table.name);
      }
    }
  }

  private void record(
      SqlBatch batch, Probe probe, List<Claim> tokens, List<Claim> lockRows, String requirement) {
    // If the statements are sent one by one, this process can be paused with the row locked.
    begin(batch, batch.isPipelined() ? Duration.ZERO : session.idleTimeout(lockRows));
    batch.limitLockWait(last.maxWait);
    probe.record(batch, tokens);
    probe.readGrants(batch, lockRows);
    probe.readRecordedTokens(batch, tokens, requirement);
  }

  private void begin(SqlBatch batch, Duration idle) {
    if (session.dialect == SqlDialect.POSTGRESQL && batch.isPipelined()) {
      // Avoids serialization failures. SET TRANSACTION would fail after the driver's autosave.
      session.ownership.commit(batch);
      batch.execute("BEGIN ISOLATION LEVEL READ COMMITTED");
    }
    session.prepareTransaction(batch, idle);
  }

  private Probe read(List<Claim> grants, List<Claim> tokens) throws SQLException {
    Probe probe = new Probe(session);
    if (!grants.isEmpty() || !tokens.isEmpty()) {
      session.run(
          batch -> {
            begin(batch, Duration.ZERO);
            probe.readGrants(batch, grants);
            probe.readTokens(batch, tokens);
            session.ownership.commit(batch);
          });
    }
    return probe;
  }

  /** Waits until the server that answers queries shows the tokens, wherever they are recorded. */
  private Proof awaitTokens(boolean recordedHere, List<Claim> lockRows) throws SQLException {
    Use.Replicas replicas = use.replicas();
    if (replicas == null) {
      return Proof.of(recordedHere, lockRows, true);
    }
    if (!shows(List.of())) {
      if (!recordedHere) {
        replicas.recordOnPrimaries();
      }
      if (!last.isRecorded() && !followsObservedServer()) {
        throw last.rejectAsUnfenceable(
            "it reads from a database where it cannot write the guard table, and knows no other"
                + " data source that can. Grant INSERT and UPDATE on the"
                + " table, or make the primary the default target of the router. A restore in progress can also cause this",
            null);
      }
      awaitShown(List.of(), REPLICA_LAGS);
    }
    return caughtUpWithoutTokens && !recordedHere
        ? new Proof(Access.UNCONFIRMED, lockRows, true, null)
        : Proof.of(recordedHere, lockRows, true);
  }

  private void awaitShown(List<Claim> grants, String reason) throws SQLException {
    while (!shows(grants)) {
      Objects.requireNonNull(use.replicas()).pause(reason);
    }
  }

  /** Whether the server shows these grants or, if there are none, all tokens. */
  private boolean shows(List<Claim> grants) throws SQLException {
    List<Claim> tokens = grants.isEmpty() ? claims : List.of();
    try {
      Probe probe = read(grants, tokens);
      return probe.showsGrants(grants) && (probe.showsTokens(tokens) || hasCaughtUp(probe));
    } catch (SQLException error) {
      // A replica may lag behind the creation of the table.
      if (session.dialect.isMissingTable(error) && tryRollBack(error)) {
        return false;
      }
      throw error;
    }
  }

  /** Whether this server may copy one on which the tokens could not be recorded yet. */
  private boolean followsObservedServer() throws SQLException {
    if (last.sightings.unrecorded().findAny().isEmpty()) {
      return false;
    }
    try (SqlReset unused = session.ownership::rollBack) {
      return last.sightings.unrecorded().anyMatch(session.primaries.server()::mayCopy);
    }
  }

  /** Whether the rows have reached those of such a server. If so, notes the read for validation. */
  private boolean hasCaughtUp(Probe probe) throws SQLException {
    if (!followsObservedServer() || probe.isBehind(session.primaries.server(), claims)) {
      return false;
    }
    for (Claim claim : claims) {
      claim.sightings.read(session.primaries.server(), probe.row(claim));
    }
    caughtUpWithoutTokens = true;
    return true;
  }

  /** The read-only flag cannot change in an open transaction. */
  private Proof rollBackOnFailure(SqlSupplier<Proof> step) throws SQLException {
    try {
      return step.get();
    } catch (SQLException | RuntimeException failure) {
      tryRollBack(failure);
      throw failure;
    }
  }

  private boolean tryRollBack(Exception cause) {
    try {
      session.ownership.rollBack();
      return true;
    } catch (SQLException broken) {
      cause.addSuppressed(broken);
      return false;
    }
  }
}
