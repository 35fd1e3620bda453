package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.protocol.Proof.Access;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.sql.ParsingWrappers;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.Trait;
import dev.holdfast.sql.TransactionMark.Seen;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Fences one transaction: {@link #open} before its first statement, {@link #check} before its
 * commit, and {@link #close} after its end.
 *
 * <p>Both steps need positive proof. A read is fresh only because the server has shown the claims.
 * A commit passes only because a statement in the transaction has shown them to be current, or
 * because the server has shown that the transaction changed nothing. If a method throws, the caller
 * must not commit.
 *
 * <p>Auto-commit must be off. Confined to the connection's thread.
 */
public final class TransactionFence implements AutoCloseable {

  /** How the transaction must end after a check. */
  public enum Verdict {
    /** Commit. As far as is known, that changes no data. */
    NO_CHANGE,
    /** Commit if the leases are still held. That may change data. */
    CHANGE,
    /** Roll back: it has only run queries, but this database cannot prove them harmless. */
    DISCARD
  }

  private final Session session;
  private final Preparation preparation;

  /** Why ShardingSphere makes the database count as unsupported, if it does. */
  private final @Nullable String shardingRefusal;

  private final boolean isTestDatabase;

  /** Null before {@link #open} and after {@link #forget}. */
  private @Nullable Proof proof;

  /** The claims that {@link #proof} covers. */
  private List<? extends Claim> proven = List.of();

  /** Whether an earlier check has locked rows, which keep later holders out until the end. */
  private boolean rowsLocked;

  /** Whether a failed statement may have ended a transaction that had been made safe. */
  private boolean protectionLost;

  private boolean locksGuardRows;

  /** See {@link Opening.Result}. */
  private boolean creationDeferred;

  private boolean statementFailed;

  /** Whether the schema may have changed since the first proof. */
  private boolean switched;

  /** Whether a failure of {@link #openLate} may have ended the transaction. */
  private boolean lostWork;

  private final StoreCheck storeCheck = new StoreCheck();

  public TransactionFence(Fencer fencer, Connection connection) throws SQLException {
    SqlDialect dialect = SqlDialect.of(connection);
    this.shardingRefusal = ParsingWrappers.refusal(connection);
    this.isTestDatabase = !dialect.isSupported() && fencer.isTestDatabase(connection);
    this.session =
        new Session(
            fencer, connection, shardingRefusal == null ? dialect : SqlDialect.unsupported());
    this.preparation = session.preparation;
  }

  /** Whether {@link #open} or {@link #openLate} has covered exactly these claims. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public boolean covers(List<? extends Claim> claims) {
    return proof != null && proven == claims;
  }

  /** See {@link SourceKind#DIRECT}. */
  public boolean isDirect() {
    return session.ownership.isDirect();
  }

  /** False before {@link #open}, and after a step that may have led to another server. */
  public boolean hasProof() {
    return proof != null;
  }

  /** Whether the server is a primary on which the claims can be checked. */
  public boolean isOnPrimary() {
    return has(Access.WRITABLE) || has(Access.DEFERRED);
  }

  /** Whether the server lacks the tokens, which are recorded if the transaction writes. */
  public boolean isUnconfirmed() {
    return has(Access.UNCONFIRMED) || has(Access.DEFERRED);
  }

  private boolean has(Access access) {
    return proof != null && proof.access() == access;
  }

  /** Whether the application's work continues a transaction that was open without writes. */
  public boolean isKept() {
    return session.ownership.isKept();
  }

  /** Whether it {@linkplain #isKept is kept} above READ COMMITTED. */
  public boolean keepsSnapshot() {
    return session.ownership.keepsSnapshot();
  }

  /** Whether this transaction may have locked guard rows, for which another would have to wait. */
  public boolean locksGuardRows() {
    return locksGuardRows;
  }

  /** Null for an unsupported database. */
  public @Nullable DatabaseAddress address() {
    return session.address;
  }

  /** The idle timeout that was set for this transaction; zero if none. */
  public Duration idleTimeout() {
    return preparation.idleTimeout();
  }

  /**
   * Asks the server whether the application has work open on a connection that Holdfast has
   * borrowed for itself. A transaction without writes is committed.
   */
  public boolean findOpenWork(SourceKind sourceKind) throws SQLException {
    return session.ownership.findOpenWork(sourceKind);
  }

  /**
   * Asks the same before the application's statement. If there is work, or the transaction
   * {@linkplain #isKept is kept}, use {@link #openLate}.
   */
  public boolean findOpenWork(
      List<? extends Claim> claims, AccessIntent intent, SourceKind sourceKind, SetupOrigin origin)
      throws SQLException {
    session.ownership.find(sourceKind, Claim.last(claims)::ageNanos);
    if (origin == SetupOrigin.HOLDFAST || origin == SetupOrigin.DISPOSABLE) {
      session.ownership.commitSetup(origin == SetupOrigin.HOLDFAST);
    } else if (session.ownership.keepsSnapshot()) {
      new KeptTransaction(session, List.copyOf(claims), intent).renewOldSnapshot(origin);
    }
    return session.ownership.foundWork();
  }

  /**
   * Obtains the proof. This commits, so {@link #findOpenWork} must just have found nothing.
   *
   * @param length null if a setting follows, which must precede {@link #prepare}
   */
  public void open(
      List<? extends Claim> claims, AccessIntent intent, @Nullable TransactionLength length)
      throws SQLException {
    if (!session.dialect.isSupported()) {
      openUnsupported(claims);
      return;
    }
    Opening.Result opened;
    try {
      opened = new Opening(session, List.copyOf(claims), intent).run(length);
    } catch (SQLException error) {
      session.mark.forget();
      throw explain(claims, error);
    } catch (RuntimeException | Error rejected) {
      try (SqlReset _ = session.ownership::rollBack) {
        throw rejected;
      }
    }
    accept(claims, opened.proof());
    creationDeferred = opened.creationDeferred();
    preparation.afterOpening(requireProof(), length, opened.prepared());
  }

  /**
   * Called before a write. Creates the guard table if that has waited for one.
   *
   * @param restartable whether the transaction has nothing to lose but its snapshot
   */
  public void createDeferredTable(AccessIntent intent, boolean restartable) throws SQLException {
    if (creationDeferred && requireProof().access() == Access.NONE) {
      if (!restartable || !(preparation.isReadOnly() || hasWritten().equals(Optional.of(false)))) {
        requireWritable(null);
      }
      session.primaries.admit();
      restart(proven, intent);
    }
  }

  /** Replaces a transaction that has written nothing with one that can write. */
  private void restart(List<? extends Claim> claims, AccessIntent intent) throws SQLException {
    preparation.afterPossibleEnd();
    session.ownership.commit();
    open(claims, intent, TransactionLength.WORK);
    preparation.prepare(requireProof(), true, true);
  }

  /**
   * Obtains the proof in a transaction that has run statements.
   *
   * @param extendsEarlier whether the claims begin with those that were proven before
   * @param joined whether the last claim has joined its caller's transaction. A timeout or a
   *     rejection then leaves that transaction as it was, unless it {@link #hasLostWork}
   */
  public void openLate(
      List<? extends Claim> claims, AccessIntent intent, boolean extendsEarlier, boolean joined)
      throws SQLException {
    session.joined = joined;
    if (!session.dialect.isSupported()) {
      openUnsupported(claims);
      return;
    }
    if (preparation.isReadOnly()) {
      restart(claims, intent);
      return;
    }
    Proof earlier = extendsEarlier && (isOnPrimary() || isUnconfirmed()) ? proof : null;
    List<Claim> all = Collections.unmodifiableList(claims);
    int count = earlier == null ? 0 : proven.size();
    boolean defers =
        defersTokens()
            && !switched
            && !session.parsedBySeata
            && !intent.readOnly()
            && !intent.routed();
    try {
      proof = LateOpening.run(session, all, intent, earlier, count, proven.isEmpty(), defers);
      proven = claims;
      locksGuardRows |=
          proof.usesGuardTable() && has(Access.WRITABLE) && (!defers || session.storedLate);
    } catch (SQLException error) {
      if (joined && survives(error)) {
        throw session.explain(Claim.last(claims), error);
      }
      lostWork = true;
      throw explain(claims, error);
    }
  }

  /** Whether the transaction is the caller's, and stores its tokens whatever it has done. */
  private boolean defersTokens() {
    return session.joined && !session.ownership.foundWork() && !isKept();
  }

  private boolean survives(SQLException error) {
    try {
      return session.dialect.isLockTimeout(error)
          && session.dialect.survives(session.runner, error);
    } catch (SQLException broken) {
      error.addSuppressed(broken);
      return false;
    }
  }

  /** Whether a failure of {@link #openLate} may have ended the application's transaction. */
  public boolean hasLostWork() {
    return lostWork;
  }

  /** Returns a step that drops the claims which are proven from now on. */
  public Runnable saveProof() {
    Proof earlier = proof;
    List<? extends Claim> earlierClaims = proven;
    int lockRows = earlier == null ? 0 : earlier.lockRows().size();
    return () -> {
      if (earlier != null && earlier.lockRows().size() > lockRows) {
        earlier.lockRows().subList(lockRows, earlier.lockRows().size()).clear();
      }
      proof = earlier;
      proven = earlierClaims;
    };
  }

  /**
   * Like {@link #close}, while the transaction has only Holdfast's own reads. Ends their snapshot.
   */
  public void discard() throws SQLException {
    try (SqlReset _ = this::close) {
      if (session.ownership.foundNothing()) {
        session.ownership.rollBack();
      }
    }
  }

  /** Called after the opening has had to wait for a commit that stored no token. */
  public void afterAwaitedCommit() throws SQLException {
    if (session.ownership.keepsSnapshot()) {
      throw Claim.last(proven)
          .rejectAsRetryable("an earlier holder has committed after its snapshot was taken");
    }
    if (session.ownership.foundNothing() && preparation.isUnprepared()) {
      // The wait's own queries may have taken a snapshot.
      session.ownership.rollBack();
    }
  }

  /** Whether both transactions are on one server and in one schema. Costs each a round trip. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public boolean isInSamePlace(TransactionFence other) throws SQLException {
    if (session.dialect != other.session.dialect || !session.dialect.isSupported()) {
      return false;
    }
    List<long[]> answers = new ArrayList<>();
    for (Session each : List.of(session, other.session)) {
      each.run(batch -> {
        each.preparation.begin(batch, Duration.ZERO);
        batch.query(each.dialect.sql.location(), answers::add);
      });
    }
    // SET TRANSACTION may follow.
    session.ownership.commit();
    return Arrays.equals(answers.get(0), answers.get(answers.size() - 1));
  }

  /** Allows only reads, because the caller knows that no earlier holder can commit. */
  public void openForReading(List<? extends Claim> claims, String reasonNotToWrite) {
    accept(claims, Proof.none(reasonNotToWrite));
    creationDeferred = false;
    preparation.forget();
  }

  private void openUnsupported(List<? extends Claim> claims) throws SQLException {
    if (isTestDatabase) {
      accept(claims, Proof.of(true, List.of(), false));
      return;
    }
    String product = session.connection.getMetaData().getDatabaseProductName();
    openForReading(
        claims,
        shardingRefusal != null
            ? shardingRefusal
            : "it writes to " + product + ", but only " + SqlDialect.NAMES + " can be fenced");
  }

  private void accept(List<? extends Claim> claims, Proof obtained) {
    // LateOpening appends to the list.
    List<Claim> lockRows = new ArrayList<>(obtained.lockRows());
    proof = new Proof(obtained.access(), lockRows, obtained.usesGuardTable(), obtained.refusal());
    proven = claims;
  }

  /** Filling a temporary table would pass for a write, and so make a replica pass for a primary. */
  public void beforeTemporaryTable() throws SQLException {
    new UnconfirmedServer(session, List.copyOf(proven)).refuseIfReplica();
  }

  private void requireWritable(@Nullable Throwable cause) throws SQLException {
    String refusal = requireProof().refusal();
    if (refusal != null && creationDeferred) {
      session.primaries.admit();
      throw Claim.last(proven)
          .rejectAsRetryable(
              "the guard table cannot be created inside its transaction. The next call creates it");
    }
    if (refusal != null) {
      throw Claim.last(proven).rejectAsUnfenceable(refusal, cause);
    }
  }

  /**
   * Must be called for each failure of a statement or its result. Rejects the claims if the server
   * has refused a write on this fence's behalf.
   */
  public void explainFailedStatement(SQLException error) throws SQLException {
    statementFailed = true;
    if (preparation.isReadOnly() && proof != null && SqlDialect.hasState(error, "25006")) {
      requireWritable(error);
    }
    if (session.dialect.mayHaveRolledBack(error)) {
      // The next statement silently begins a transaction that has no row locks, and can write.
      protectionLost |= rowsLocked || preparation.isReadOnly();
      preparation.afterPossibleEnd();
      beforePartialRollback(/* mayEnd= */ true);
    }
  }

  /**
   * Sets the transaction up before a query or write. Rejects the claims if a write has no proof.
   *
   * @param isFirst whether no query or write has run, so that the transaction can be restarted
   * @param limitsIdle whether the idle timeout must apply from now on
   * @param watchesWrites whether {@link #hasWritten} must answer, which can spare a check its locks
   */
  public void prepare(SqlKind next, boolean isFirst, boolean limitsIdle, boolean watchesWrites)
      throws SQLException {
    if (next.writes()) {
      requireWritable(null);
      session.ownership.beforeWrite();
    }
    preparation.prepare(requireProof(), isFirst, limitsIdle);
    if (isFirst && watchesWrites && !next.writes() && !preparation.isReadOnly()) {
      session.writes.start();
    }
  }

  /** What the server says; empty if it cannot tell. */
  public Optional<Boolean> hasWritten() throws SQLException {
    return session.writes.hasWritten();
  }

  /**
   * Proves that the transaction may commit, and keeps later holders out until it ends.
   *
   * @param kind what the text of its statements suggests, which never replaces the proof
   * @param readOnly whether the connection has the read-only flag
   * @param onlyLocks selects the claims whose guard rows must not be updated, because that would
   *     block or fail another transaction of their holder
   */
  public Verdict check(
      SqlKind kind,
      CheckTiming timing,
      boolean readOnly,
      Predicate<Claim> onlyLocks,
      StoreCheck.NamedLocks locks)
      throws SQLException {
    if (isTestDatabase) {
      return kind.mayWrite() ? Verdict.CHANGE : Verdict.NO_CHANGE;
    }
    if (!session.dialect.isSupported()) {
      if (kind.writes()) {
        requireWritable(null);
      }
      return Verdict.DISCARD;
    }
    boolean readsMark =
        timing == CheckTiming.COMMIT
            && kind.mayWrite()
            && (!session.ownership.isDirect() || session.mark.isInBatch());
    try {
      SqlKind done = believes(kind, timing, readOnly) ? kind : askServer(kind);
      if (isUnconfirmed() && !confirm(done, timing)) {
        done = SqlKind.NONE;
      }
      if (done == SqlKind.NONE || preparation.isReadOnly()) {
        if (readsMark && (kind.writes() || !readOnly)) {
          session.mark.read(batch -> {});
        }
        return Verdict.NO_CHANGE;
      }
      boolean writeIntended = isOnPrimary() && !readOnly;
      boolean changes = done.writes() || (done.mayWrite() && writeIntended);
      if (changes) {
        proven.forEach(Claim::requireFreshReads);
      }
      // A successor that may not record its token first relies on the count.
      boolean mustCount =
          session.dialect.has(Trait.TRACELESS_SHARE_LOCKS) && !session.primaries.isStandalone();
      Predicate<Claim> counts =
          it -> changes && writeIntended && (mustCount || !onlyLocks.test(it));
      List<Claim> unconfirmed =
          changes ? storeCheck.unconfirmed(requireProof(), proven, timing) : List.of();
      lockRows(
          counts, changes || writeIntended, readsMark, batch -> locks.takeIn(batch, unconfirmed));
      if (changes) {
        locks.take(unconfirmed);
        storeCheck.confirm(unconfirmed);
      } else if (writeIntended && session.dialect.has(Trait.TRACELESS_SHARE_LOCKS)) {
        // InnoDB cannot show that a query has written nothing. Counting it would flush the log.
        storeCheck.afterQueries(requireProof(), proven);
      }
      return changes ? Verdict.CHANGE : Verdict.NO_CHANGE;
    } catch (SQLException error) {
      // If BEGIN fixes the access mode, a transaction that is read-only now has written nothing.
      if (session.dialect.has(Trait.BEGIN_RESTARTS) && SqlDialect.hasState(error, "25006")) {
        return Verdict.NO_CHANGE;
      }
      throw explain(proven, error);
    }
  }

  /** Whether to go by the statements' text, because the server cannot or need not be asked. */
  private boolean believes(SqlKind kind, CheckTiming timing, boolean readOnly) {
    boolean ahead =
        timing == CheckTiming.LOCK_BEFORE_STATEMENT
            || timing == CheckTiming.BEFORE_STATEMENT
            || (timing == CheckTiming.BEFORE_IMPLICIT_COMMIT
                && (session.dialect.has(Trait.COMMITS_IMPLICITLY) || isUnconfirmed()));
    // The counters miss what another borrower wrote before this one.
    boolean uncounted = session.dialect.has(Trait.COUNTS_WRITES) && session.ownership.foundWork();
    return ahead || (kind.writes() && isOnPrimary() && (!readOnly || uncounted));
  }

  /** Corrects the estimate where the server can tell. Returns NONE if nothing can be committed. */
  private SqlKind askServer(SqlKind estimate) throws SQLException {
    boolean harmless = session.dialect.has(Trait.PURE_QUERIES) && !estimate.mayWrite();
    return hasWritten()
        .map(written -> written ? SqlKind.WRITE : SqlKind.NONE)
        .orElse(harmless ? SqlKind.NONE : estimate);
  }

  /**
   * Records the tokens if the application writes to an observed server. Returns whether it does.
   */
  private boolean confirm(SqlKind done, CheckTiming timing) throws SQLException {
    UnconfirmedServer server = new UnconfirmedServer(session, List.copyOf(proven));
    boolean stores = has(Access.DEFERRED) && defersTokens();
    if (stores && done == SqlKind.NONE && wasFoundFailed()) {
      return false;
    }
    if (!done.mayWrite() && !stores) {
      server.requireUnchanged();
      return false;
    }
    if (timing == CheckTiming.BEFORE_IMPLICIT_COMMIT) {
      server.refuseIfReplica();
    }
    preparation.prepare(requireProof(), false, true);
    server.confirm();
    proof = Proof.of(true, requireProof().lockRows(), true);
    locksGuardRows = true;
    return true;
  }

  /**
   * Runs the {@link CommitCheck}. Without a proof, only the row locks of an earlier one will do.
   */
  private void lockRows(
      Predicate<Claim> counts, boolean mayWrite, boolean readsMark, Consumer<SqlBatch> further)
      throws SQLException {
    if (!has(Access.NONE)) {
      preparation.prepare(requireProof(), false, true);
      new CommitCheck(session, List.copyOf(proven), requireProof())
          .run(counts, mayWrite, readsMark, further);
      rowsLocked = true;
      locksGuardRows |= requireProof().usesGuardTable();
    } else if (!rowsLocked && protectionLost) {
      throw Claim.last(proven)
          .rejectAsRetryable(
              "a deadlock or lock timeout may have rolled its transaction back, and later"
                  + " statements cannot be fenced in this schema");
    } else if (!rowsLocked) {
      requireWritable(null);
    }
  }

  /** Whether a failed statement has left PostgreSQL's transaction unable to commit. */
  public boolean isFailed() throws SQLException {
    return statementFailed && session.dialect.has(Trait.ERRORS_ABORT) && !hasWritten().orElse(true);
  }

  /** Like {@link #isFailed}, according to the last check. */
  public boolean wasFoundFailed() {
    return session.writes.foundFailed();
  }

  /** Passes a rollback on, and returns whether the server shows that the transaction has ended. */
  public boolean rollBack() throws SQLException {
    return session.ownership.passOnRollback();
  }

  /** Rolls back after a failed check, even if a wrapper ignores that. */
  public void abort() throws SQLException {
    session.ownership.abort();
  }

  /** Called when the connection stops being {@linkplain SourceKind#DIRECT direct}. */
  public void expose() {
    session.ownership.expose();
  }

  /** Whether a check or rollback has found that the transaction had ended beneath the proxy. */
  public boolean endedUnseen() {
    return session.mark.seen() == Seen.GONE;
  }

  /** Whether the transaction had failed, so that {@link #endedUnseen} could not be found out. */
  public boolean isMarkUnreadable() {
    return session.mark.seen() == Seen.UNREADABLE;
  }

  /** Whether transactions at this address should be checked before each write. */
  public boolean expectsUnseenEnd() {
    return session.hint.endsUnseen();
  }

  public void expectUnseenEnds() {
    session.hint.foundUnseenEnd();
  }

  /** Called before a schema switch, after which the tables may be different ones. */
  public void forget() {
    proof = null;
    switched = true;
    storeCheck.forget();
    session.primaries.forget();
  }

  /**
   * Called before a rollback that may undo tokens and release row locks, or end the transaction.
   */
  public void beforePartialRollback(boolean mayEnd) {
    if (locksGuardRows || rowsLocked) {
      proof = null;
    }
    rowsLocked = false;
    storeCheck.forget();
    preparation.afterPartialRollback();
    if (mayEnd) {
      session.mark.forget();
    }
  }

  /** Called after a statement that may have committed, and so may have begun a new transaction. */
  public void afterPossibleCommit() {
    session.mark.forget();
    preparation.afterPossibleEnd();
    rowsLocked = false;
    storeCheck.forget();
  }

  /** Restores the connection's settings. Call it after the commit or rollback. */
  @Override
  public void close() throws SQLException {
    preparation.restoreIdleTimeout();
  }

  private Proof requireProof() {
    return Objects.requireNonNull(proof);
  }

  /** Rolls back first, because a failed transaction cannot answer the questions for the message. */
  private SQLException explain(List<? extends Claim> claims, SQLException error)
      throws SQLException {
    try {
      if (session.dialect.mayHaveRolledBack(error)) {
        session.mark.forget();
      }
      if (!session.ownership.foundWork()) {
        session.ownership.abort();
      }
    } catch (SQLException broken) {
      error.addSuppressed(broken);
      // Some pools close a connection after a query timeout.
      if (!session.dialect.isLockTimeout(error)) {
        return error;
      }
    }
    return session.explain(Claim.last(claims), error);
  }
}
