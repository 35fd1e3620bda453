package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.protocol.Proof.Access;
import dev.holdfast.guard.fence.protocol.Session.Survey;
import dev.holdfast.guard.fence.replica.Primaries;
import dev.holdfast.guard.fence.replica.Server;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.Trait;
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

  /**
   * What the opening has obtained.
   *
   * @param prepared whether the last batch has also prepared the application's transaction
   * @param creationDeferred whether a missing guard table would be created for a write
   */
  record Result(Proof proof, boolean prepared, boolean creationDeferred) {}

  private static final int MAX_ATTEMPTS = 3;

  /** A claim takes up to seven statements, and a {@link SqlBatch} sends 64 at a time. */
  private static final int MAX_CLAIMS_IN_ONE_TRIP = 7;

  private final Session session;
  private final Connection connection;
  private final List<Claim> claims;
  private final Claim last;
  private final AccessIntent intent;

  private boolean prepared;
  private boolean creationDeferred;

  /** Whether a replica was accepted for its rows' versions, without the tokens. */
  private boolean caughtUpWithoutTokens;

  Opening(Session session, List<Claim> claims, AccessIntent intent) {
    this.session = session;
    this.connection = session.connection;
    this.claims = claims;
    this.last = Claim.last(claims);
    this.intent = intent;
  }

  /** With {@code prepare}, it may also {@linkplain Preparation#beginWork begin} the work. */
  Result run(@Nullable TransactionLength prepare) throws SQLException {
    return new Result(prove(prepare), prepared, creationDeferred);
  }

  private Proof prove(@Nullable TransactionLength prepare) throws SQLException {
    if (intent.routed()) {
      return discover(false);
    }
    if (!intent.readOnly()) {
      return onThisServer(prepare);
    }
    // The flag can select another server, as with a replication: URL. Record without it, and then
    // require the server that answers with it to show the claims.
    Proof proof;
    connection.setReadOnly(false);
    try (SqlReset unusedFlag = () -> connection.setReadOnly(true);
        SqlReset unusedTimeout = session.preparation::restoreIdleTimeout) {
      try {
        proof = onThisServer(null);
      } catch (SQLException | RuntimeException failure) {
        // The read-only flag cannot change in an open transaction.
        tryRollBack(failure);
        throw failure;
      }
    }
    if (proof.access() != Proof.Access.NONE) {
      awaitShown(proof.usesGuardTable() ? List.of() : proof.lockRows(), ReplicaWait.LAGS);
    }
    return proof;
  }

  private Proof onThisServer(@Nullable TransactionLength prepare) throws SQLException {
    // A pool's read-only flag usually marks a replica. MySQL's driver needs a round trip to report
    // the flag, but enforces it.
    boolean enforced = session.dialect.enforcesReadOnlyFlag(connection);
    Set<String> tables = session.hint.tables();
    if (tables != null && (enforced || !connection.isReadOnly())) {
      Proof proof = openInOneBatch(tables, prepare);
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
  private @Nullable Proof openInOneBatch(Set<String> tables, @Nullable TransactionLength prepare)
      throws SQLException {
    List<Claim> lockRows = session.withLockRowIn(tables, claims);
    boolean guarded = tables.contains(session.table.name);
    if (!guarded && !session.lockRowsSuffice(lockRows.size(), claims)) {
      return null;
    }
    List<Server> primaries = session.primaries.known();
    if (guarded
        && primaries.size() != 1
        && claims.stream().anyMatch(it -> it.history.dependsOnServer())) {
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
            .filter(_ -> guarded)
            .collect(Collectors.partitioningBy(it -> it.exclusive && it.isRecorded()));
    List<Claim> recorded = byRecorded.getOrDefault(true, List.of());
    List<Claim> unrecorded = byRecorded.getOrDefault(false, List.of());
    ClaimQuery query = new ClaimQuery(session);
    AtomicBoolean changed = new AtomicBoolean();
    boolean merged = !unrecorded.isEmpty() && canClaimInOneStatement(unrecorded);
    try {
      session.run(batch -> {
        if (merged) {
          begin(batch, session.preparation.idleTimeoutFor(lockRows));
          batch.limitLockWait(last.maxWait);
          unrecorded.forEach(it -> query.claim(batch, it, requirement));
          query.readGrants(batch, lockRows);
        } else if (!unrecorded.isEmpty()) {
          record(batch, query, unrecorded, lockRows, requirement);
        } else {
          begin(batch, Duration.ZERO);
          query.readGrants(batch, lockRows);
        }
        // Pgpool-II may send this query to a standby, and PostgreSQL's check writes only after
        // a write.
        query.readTokens(
            batch, recorded, session.dialect.has(Trait.ROUTED_QUERIES) ? "" : requirement, "");
        absent.forEach(table -> session.dialect.findTable(batch, table, () -> changed.set(true)));
        session.ownership.commit(batch);
        if (prepare != null) {
          session.preparation.beginWork(batch, prepare, lockRows);
        }
      });
      if (!changed.get()
          && query.showsGrants(lockRows)
          && (unrecorded.isEmpty()
              || query.noteRecorded(unrecorded, primaries.get(primaries.size() - 1)))
          && (!guarded || query.showsTokens(claims))) {
        last.foundLockRowsOnly(!guarded);
        return Proof.of(true, lockRows, guarded);
      }
      session.ownership.rollBack();
    } catch (SQLException error) {
      // If the error has nothing to do with the hint, discover meets it again.
      if (session.dialect.isLockTimeout(error) || !tryRollBack(error)) {
        throw error;
      }
    }
    session.preparation.restoreIdleTimeout();
    return null;
  }

  /** Validating an earlier read needs the counter that the write has left. */
  private boolean canClaimInOneStatement(List<Claim> tokens) throws SQLException {
    String query = session.dialect.claimQuery();
    return query != null
        && !session.parsedBySeata
        && tokens.stream().noneMatch(it -> it.history.hasReads())
        && session.hint.allows(session.runner, query);
  }

  /** Finds out step by step what the connection leads to. */
  private Proof discover(boolean mayWrite) throws SQLException {
    Survey survey = session.survey(session.lockTables(claims), true);
    boolean writable = mayWrite && !survey.readOnlyServer();
    List<Claim> expected = session.withLockRowIn(survey.tables(), claims);
    ClaimQuery query = findGrants(expected, writable);
    List<Claim> lockRows = expected.stream().filter(query::showsGrant).toList();
    expected.stream().filter(it -> !query.showsGrant(it)).forEach(Claim::requireHeldInStore);
    boolean listed = survey.tables().contains(session.table.name);
    if (!listed && session.lockRowsSuffice(lockRows.size(), claims)) {
      last.foundLockRowsOnly(writable);
      remember(writable, survey.tables());
      return Proof.of(writable, lockRows, false);
    }
    boolean guarded = session.hasGuardTable(survey);
    boolean mayLag =
        lockRows.size() < expected.size() || (intent.routed() && last.lockRowsSuffice());
    boolean unknown =
        (writable || (intent.routed() && !last.isRecorded() && !survey.readOnlyServer()))
            && !session.primaries.isKnown();
    session.ownership.rollBack();
    if (unknown && (guarded || !mayLag)) {
      Access access = new UnconfirmedServer(session, claims).observe(intent, this::readLatestRows);
      unknown = access != Access.WRITABLE;
      if (unknown && (guarded || access == Access.READ_ONLY)) {
        return new Proof(access, lockRows, true, null);
      }
    }

    creationDeferred =
        !guarded
            && writable
            && unknown
            && !intent.isWrite()
            && session.fencer.createsTable(connection);
    if (guarded || (writable && !creationDeferred && tryToCreateGuardTable())) {
      boolean recorded = writable && record(lockRows);
      Set<String> tables = new HashSet<>(survey.tables());
      tables.add(session.table.name);
      remember(recorded && lockRows.size() == expected.size(), tables);
      return awaitTokens(recorded, lockRows);
    }
    if (intent.routed() && last.isRecorded()) {
      // The primary has the guard table, so this replica has yet to receive it.
      return awaitTokens(false, lockRows);
    }
    if (!mayLag || intent.replicas() == null || (writable && intent.isWrite())) {
      return Proof.none(session.missingGuardTable());
    }
    // MariaDB and MySQL replicas accept writes by default, so even a writable server may be one.
    List<Claim> awaited = intent.routed() && last.lockRowsSuffice() ? claims : expected;
    awaitShown(
        awaited,
        ReplicaWait.LAGS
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
  private ClaimQuery readLatestRows() throws SQLException {
    // Waits for a holder that is committing. On a replica, the lock would hold up replication.
    boolean locks =
        session.dialect.has(Trait.TRACELESS_SHARE_LOCKS)
            && !new UnconfirmedServer(session, claims).mayFollowAnother();
    ClaimQuery query = new ClaimQuery(session);
    try {
      session.run(batch -> {
        begin(batch, Duration.ZERO);
        batch.limitLockWait(last.maxWait);
        query.readTokens(batch, claims, "", locks ? session.dialect.sql.forShare() : "");
        session.ownership.commit(batch);
      });
    } catch (SQLException error) {
      if (!session.dialect.isMissingTable(error) || !tryRollBack(error)) {
        throw error;
      }
    }
    return query;
  }

  private ClaimQuery findGrants(List<Claim> expected, boolean writable) throws SQLException {
    ClaimQuery plain = read(expected, List.of());
    if (plain.showsGrants(expected) || !writable || !session.dialect.has(Trait.ROUTED_QUERIES)) {
      return plain;
    }
    // A router may have sent the plain queries to a lagging standby, but not the locking ones.
    ClaimQuery locking = new ClaimQuery(session);
    session.run(batch -> {
      begin(batch, session.preparation.idleTimeoutFor(expected));
      batch.limitLockWait(last.maxWait);
      locking.lockGrants(batch, expected);
      session.ownership.commit(batch);
    });
    List<Claim> granted = expected.stream().filter(locking::showsGrant).toList();
    if (!granted.isEmpty() && intent.replicas() != null) {
      awaitShown(granted, ReplicaWait.LAGS);
    }
    return locking;
  }

  private void remember(boolean usual, Set<String> tables) throws SQLException {
    if (usual) {
      if (session.hint.tables() == null && session.dialect.beginOwnTransaction() != null) {
        testCommitInBatch();
      }
      session.hint.foundTables(tables);
    }
  }

  /**
   * A driver that rejects it may fail only the next statement, which must not be the application's.
   */
  private void testCommitInBatch() throws SQLException {
    try (SqlReset _ = session.ownership::rollBack) {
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
      ClaimQuery query = new ClaimQuery(session);
      try {
        session.run(batch -> {
          record(batch, query, claims, lockRows, Primaries.requirement(session.dialect, List.of()));
          session.ownership.commit(batch);
        });
        if (query.noteRecorded(claims, server)) {
          return true;
        }
      } catch (SQLException error) {
        boolean denied = SqlDialect.isAccessError(error) && !intent.isWrite();
        boolean conflict = SqlDialect.isConflict(error) || session.dialect.isLostInsertRace(error);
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
      SqlBatch batch,
      ClaimQuery query,
      List<Claim> tokens,
      List<Claim> lockRows,
      String requirement) {
    // Between two round trips, this process can be paused with rows locked.
    boolean oneTrip = batch.isPipelined() && claims.size() <= MAX_CLAIMS_IN_ONE_TRIP;
    begin(batch, oneTrip ? Duration.ZERO : session.preparation.idleTimeoutFor(lockRows));
    batch.limitLockWait(last.maxWait);
    query.record(batch, tokens);
    query.readGrants(batch, lockRows);
    query.readRecordedTokens(batch, tokens, requirement);
  }

  private void begin(SqlBatch batch, Duration idle) {
    String begin = session.dialect.beginOwnTransaction();
    if (begin != null && batch.isPipelined()) {
      session.ownership.commit(batch);
      batch.execute(begin);
    }
    session.preparation.begin(batch, idle);
  }

  private ClaimQuery read(List<Claim> grants, List<Claim> tokens) throws SQLException {
    ClaimQuery query = new ClaimQuery(session);
    if (!grants.isEmpty() || !tokens.isEmpty()) {
      session.run(batch -> {
        begin(batch, Duration.ZERO);
        query.readGrants(batch, grants);
        query.readTokens(batch, tokens);
        session.ownership.commit(batch);
      });
    }
    return query;
  }

  /** Waits until the server that answers queries shows the tokens, wherever they are recorded. */
  private Proof awaitTokens(boolean recordedHere, List<Claim> lockRows) throws SQLException {
    ReplicaWait replicas = intent.replicas();
    if (replicas == null) {
      return Proof.of(recordedHere, lockRows, true);
    }
    if (!shows(List.of())) {
      if (!recordedHere) {
        replicas.recordOnPrimaries();
      }
      if (!last.isRecorded() && !followsObservedServer()) {
        if (!intent.readOnly() && !intent.routed() && intent.sharesReadOnlyFlag().getAsBoolean()) {
          // The flag has passed for that of a replica's pool, but is the application's.
          return new Opening(session, claims, intent.asReadOnly()).prove(null);
        }
        throw last.rejectAsUnfenceable(
            "it reads from a database where it cannot write the guard table, and knows no other"
                + " data source that can. Grant INSERT and UPDATE on the"
                + " table, or make the primary the default target of the router. A restore in progress can also cause this",
            null);
      }
      awaitShown(List.of(), ReplicaWait.LAGS);
    }
    return caughtUpWithoutTokens && !recordedHere
        ? new Proof(Access.UNCONFIRMED, lockRows, true, null)
        : Proof.of(recordedHere, lockRows, true);
  }

  private void awaitShown(List<Claim> grants, String reason) throws SQLException {
    while (!shows(grants)) {
      Objects.requireNonNull(intent.replicas()).pause(reason);
    }
  }

  /** Whether the server shows these grants or, if there are none, all tokens. */
  private boolean shows(List<Claim> grants) throws SQLException {
    List<Claim> tokens = grants.isEmpty() ? claims : List.of();
    try {
      ClaimQuery query = read(grants, tokens);
      return query.showsGrants(grants) && (query.showsTokens(tokens) || hasCaughtUp(query));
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
    if (!last.isObserved()) {
      return false;
    }
    try (SqlReset _ = session.ownership::rollBack) {
      return last.history.unrecorded().anyMatch(session.primaries.server()::mayCopy);
    }
  }

  /** Whether the rows have reached those of such a server. If so, notes the read for validation. */
  private boolean hasCaughtUp(ClaimQuery query) throws SQLException {
    if (!followsObservedServer() || query.isBehind(session.primaries.server(), claims)) {
      return false;
    }
    for (Claim claim : claims) {
      claim.history.read(session.primaries.server(), query.row(claim));
    }
    caughtUpWithoutTokens = true;
    return true;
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
