package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.call.TransactionState.Event;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.Trait;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One transaction of a {@link TrackedConnection}: what its statements may have done, and for which
 * call. The connection replaces it when it ends. Like the connection, it is used by one thread at a
 * time.
 */
public final class FencedTransaction {

  /** What it has besides writes, on a database with {@link Trait#KEEPS_SETUP}. */
  private enum Content {
    UNSEEN,
    /** The proxy has seen it from its start, and a commit would end only a snapshot or cursor. */
    KNOWN,
    /** A commit would end a setting or savepoint. */
    LOCAL_STATE
  }

  private static final Logger LOGGER = System.getLogger(FencedTransaction.class.getName());

  final TrackedConnection connection;
  public final TransactionOpener opener;
  public final TransactionChecks checks;
  public final TransactionEnd end;

  private TransactionState state = TransactionState.IDLE;

  /** The most conservative kind among its statements. */
  private SqlKind kind = SqlKind.NONE;

  private SqlKind lastKind = SqlKind.NONE;

  /** Whether it has a savepoint or a setting, which a later borrower may need. */
  private boolean hasSettings;

  private Content content = Content.UNSEEN;

  /** Whether it continues one that this borrower has used outside the call. */
  private boolean continuesEarlierUse;

  /** The call that must hold its locks at the commit. Null if IDLE or UNFENCED. */
  private @Nullable FencedCall owner;

  /** The last call to join it. That call fences it until it ends, even after returning. */
  private @Nullable FencedCall joinedCall;

  FencedTransaction(TrackedConnection connection) {
    this.connection = connection;
    this.opener = new TransactionOpener(this);
    this.checks = new TransactionChecks(this);
    this.end = new TransactionEnd(this);
  }

  public boolean is(TransactionState expected) {
    return state == expected;
  }

  void apply(Event event) {
    state = state.on(event);
  }

  SqlKind kind() {
    return kind;
  }

  public @Nullable FencedCall owner() {
    return owner;
  }

  @Nullable FencedCall joinedCall() {
    return joinedCall;
  }

  boolean hasSettings() {
    return hasSettings;
  }

  boolean hasLocalState() {
    return content == Content.LOCAL_STATE;
  }

  boolean continuesEarlierUse() {
    return continuesEarlierUse;
  }

  /** Whether the open transaction may have read or written. */
  public boolean hasRunStatements() {
    return kind != SqlKind.NONE && kind != SqlKind.SCHEMA_SWITCH;
  }

  /** Whether its last statement has changed the session, as cleanup code does. */
  boolean endsWithSetting() {
    return lastKind == SqlKind.SETTING;
  }

  /** Whether a call has run more than settings in it, and no commit has been allowed yet. */
  boolean hasPendingWork() {
    return owner != null && state != TransactionState.COMMITTING && !kind.isSetting();
  }

  boolean fences(FencedCall call) {
    return owner != null && call.isFencedBy(owner);
  }

  /** Whether a commit would provably end nothing but a snapshot and its cursors. */
  boolean isDisposable() {
    return !connection.isBypassed()
        && (content == Content.KNOWN || (content == Content.UNSEEN && connection.cameUnprepared()));
  }

  /** Whether it has only settings, and can be proven like one that was found open. */
  boolean provesAfterSettings() throws SQLException {
    return kind.isSetting() && joinedCall == null && connection.dialect().has(Trait.KEEPS_SETUP);
  }

  /** Asks the server. Empty if that cannot tell. */
  Optional<Boolean> askForWrites() {
    Objects.requireNonNull(owner).connections.beforeQuery(true);
    try {
      return ThreadCalls.callUnfenced(opener.requireFence()::hasWritten);
    } catch (SQLException unknown) {
      return Optional.empty();
    }
  }

  /** Called if the server has nothing open before the first statement. */
  void beginsHere() {
    content = Content.KNOWN;
    continuesEarlierUse = false;
  }

  void addStatement(SqlKind next) throws SQLException {
    kind = kind.combine(next);
    lastKind = next;
    hasSettings |= next.isSetting();
    if (next.isLocalSetting()) {
      addLocalState();
    }
  }

  void beforeSavepoint() {
    hasSettings = true;
  }

  void addLocalState() throws SQLException {
    if (connection.dialect().has(Trait.KEEPS_SETUP)) {
      content = Content.LOCAL_STATE;
    }
  }

  /** Replaces the kind if the proxy has not seen which statements the transaction contains. */
  void assume(SqlKind unseen) {
    kind = unseen;
  }

  /** Makes the call answer for the statements so far, which need a check from now on. */
  void fenceFor(FencedCall call) {
    owner = call;
    apply(Event.FENCED_STATEMENT);
  }

  /**
   * Lets a call join the transaction. The caller has checked that this is safe.
   *
   * @return undoes the join. Run it only if nothing but Holdfast's own reads have run since. It
   *     does nothing if the database has rolled the transaction back, whose commit must then fail
   */
  public Runnable join(FencedCall call) {
    FencedCall earlierOwner = owner;
    FencedCall earlierJoined = joinedCall;
    TransactionState earlierState = state.on(Event.CHECK_OUTDATED);
    SqlKind earlierKind = kind;
    SqlKind earlierLastKind = lastKind;
    Content earlierContent = content;
    Runnable restoreProof = opener.saveProof();
    joinedCall = call;
    if (hasRunStatements()) {
      fenceFor(call);
    }
    return () -> {
      if (connection.transaction() == this && !opener.fenceIs(TransactionFence::hasLostWork)) {
        restoreProof.run();
        owner = earlierOwner;
        joinedCall = earlierJoined;
        state = earlierState;
        kind = earlierKind;
        lastKind = earlierLastKind;
        content = earlierContent;
      }
    };
  }

  /** Obtains the joined call's proof now, if the transaction has run statements. */
  public void proveJoined() throws SQLException {
    if (joinedCall != null && hasRunStatements()) {
      opener.prove(joinedCall, SqlKind.NONE);
    }
  }

  /** Stands in for a transaction that a failed check has ended, so that its commit reports that. */
  void replaceRejected(FencedTransaction rejected) {
    assume(SqlKind.READ);
    fenceFor(Objects.requireNonNull(rejected.owner));
    joinedCall = rejected.joinedCall;
  }

  /** Lets the step end a call's use of this transaction, which the borrower then continues. */
  void leaveOpen(Runnable step) {
    step.run();
    connection.transaction().content = content;
    connection.transaction().continuesEarlierUse = true;
  }

  /** Called before a rollback to a savepoint. One in SQL may also end the transaction. */
  public void beforePartialRollback(boolean mayEnd) {
    opener.ifOpen(fence -> fence.beforePartialRollback(mayEnd));
    apply(Event.CHECK_OUTDATED);
  }

  /** Gives the connection a new transaction. Idempotent. */
  void ended() {
    if (connection.transaction() == this) {
      end.reportUnseenCommit();
      connection.replaceTransaction();
      // A check that is still running must not pass, and commit the next transaction.
      state = TransactionState.IDLE;
      opener.ifOpen(fence -> quietly(() -> ThreadCalls.runUnfenced(fence::close)));
    }
  }

  /** Runs a cleanup step, whose failure would hide the exception that matters. */
  public static void quietly(SqlReset step) {
    try {
      step.close();
    } catch (SQLException | RuntimeException failure) {
      LOGGER.log(Level.DEBUG, "Cannot reset the connection", failure);
    }
  }
}
