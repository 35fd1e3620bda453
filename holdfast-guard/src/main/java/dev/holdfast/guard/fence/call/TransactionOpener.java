package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.protocol.AccessIntent;
import dev.holdfast.guard.fence.protocol.DatabaseAddress;
import dev.holdfast.guard.fence.protocol.SetupOrigin;
import dev.holdfast.guard.fence.protocol.SourceKind;
import dev.holdfast.guard.fence.protocol.SqlSupplier;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.guard.fence.protocol.TransactionLength;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.sql.Trait;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Opens the {@link TransactionFence} of a {@link FencedTransaction}, and decides its {@link
 * CommitMode}. Like the connection, it is used by one thread at a time.
 */
public final class TransactionOpener {

  private final FencedTransaction transaction;
  private final TrackedConnection connection;

  private @Nullable TransactionFence fence;

  /** The call for which {@link #fence} has obtained its proof. */
  private @Nullable FencedCall provenCall;

  private CommitMode mode = new CommitMode.Proxy();
  private TransactionLength length = TransactionLength.WORK;

  TransactionOpener(FencedTransaction transaction) {
    this.transaction = transaction;
    this.connection = transaction.connection;
  }

  CommitMode mode() {
    return mode;
  }

  /** Null before a call's first statement. */
  @Nullable TransactionFence fence() {
    return fence;
  }

  TransactionFence requireFence() {
    return Objects.requireNonNull(fence);
  }

  boolean fenceIs(Predicate<TransactionFence> condition) {
    return fence != null && condition.test(fence);
  }

  void ifOpen(Consumer<TransactionFence> action) {
    if (fence != null) {
      action.accept(fence);
    }
  }

  /** Obtains the proof for the call's reads, unless the transaction has it. */
  public TransactionFence prove(FencedCall call, SqlKind next) throws SQLException {
    connection.track(call);
    if (fence != null && fence.covers(call.callChain)) {
      return fence;
    }
    if (fence == null) {
      fence = ThreadCalls.callUnfenced(() -> newFence(call));
    }
    TransactionFence open = fence;
    call.connections.beforeQuery(true);
    var unfenced = new UnfencedHolders(call, connection.guard.lock());
    ThreadCalls.runUnfenced(() -> open(call, next, open, unfenced));
    provenCall = call;
    connection.proven(open);
    // A lease may have expired during a wait for a row or a replica.
    call.requireActiveLeases();
    return open;
  }

  private void open(FencedCall call, SqlKind next, TransactionFence open, UnfencedHolders unfenced)
      throws SQLException {
    boolean isLate = transaction.hasRunStatements() && !transaction.provesAfterSettings();
    boolean direct = !isLate && connection.loan.isDirect(call);
    if (!direct) {
      connection.loan.end();
    }
    AccessIntent intent = intent(call, next);
    if (!isLate) {
      mode = findMode(call, open, intent, direct);
    }
    boolean extendsEarlier = provenCall != null && call.callChain.includes(provenCall);
    // Visiting the whole chain for each call that joins a transaction would be quadratic.
    int awaited =
        extendsEarlier && open.hasProof() ? Objects.requireNonNull(provenCall).callChain.size() : 0;
    List<FencedCall> added = call.callChain.subList(awaited, call.callChain.size());
    // This follows findMode, which would take the probe for the application's work.
    boolean isCommitting = unfenced.isCommitting(added, connection.isReadOnly());
    if (isLate || mode.sharesTransaction() || open.isKept()) {
      boolean joined = transaction.joinedCall() != null;
      call.runOrReject(() -> open.openLate(call.callChain, intent, extendsEarlier, joined));
    } else {
      openFirst(call, next, open, intent, next.isSetting() || isCommitting ? null : length);
    }
    if (isCommitting) {
      // A fenced holder was awaited at its guard row, where an operator can see the wait.
      call.runOrReject(() -> {
        unfenced.await(added, connection.isReadOnly());
        open.afterAwaitedCommit();
      });
    }
  }

  private void openFirst(
      FencedCall call,
      SqlKind next,
      TransactionFence open,
      AccessIntent intent,
      @Nullable TransactionLength work)
      throws SQLException {
    FencedCall locking = lockingCall(call, next, open);
    if (locking == null) {
      open.open(call.callChain, intent, work);
      return;
    }
    List<FencedCall> others =
        call.callChain.stream().filter(it -> !locking.covers(it.lease)).toList();
    if (!others.isEmpty()) {
      open.open(others, intent, null);
    }
    // The other transaction's row lock keeps earlier holders out. It cannot protect a write: the
    // database could end that transaction alone.
    open.openForReading(
        call.callChain,
        "it writes in a second transaction, which would wait for the guard row that the first has"
            + " locked. Acquire the lock before the first transaction's first statement");
  }

  /** Returns a step that drops the proofs which are obtained from now on. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  Runnable saveProof() {
    TransactionFence earlier = fence;
    FencedCall earlierCall = provenCall;
    CommitMode earlierMode = mode;
    boolean unused = !transaction.hasRunStatements();
    Runnable restore = earlier == null || unused ? null : earlier.saveProof();
    return () -> {
      TransactionFence open = fence;
      mode = earlierMode;
      boolean wasProven = provenCall != earlierCall;
      provenCall = earlierCall;
      if (restore != null) {
        restore.run();
      } else if (open != null && (open != earlier || wasProven)) {
        fence = null;
        provenCall = null;
        FencedTransaction.quietly(
            () -> ThreadCalls.runUnfenced(unused ? open::discard : open::close));
      }
    };
  }

  private TransactionFence newFence(FencedCall call) throws SQLException {
    return new TransactionFence(call.fencer, connection.target);
  }

  /** Asks the server, without opening the fence. */
  boolean findOpenWork(FencedCall call) throws SQLException {
    return ThreadCalls.callUnfenced(() -> newFence(call).findOpenWork(SourceKind.SHARING));
  }

  /** Whether a pool's connection has come with a transaction that the work must continue. */
  public boolean keepsSetup(FencedCall call) throws SQLException {
    SqlSupplier<Boolean> question =
        () -> {
          TransactionFence unopened = newFence(call);
          unopened.findOpenWork(
              call.callChain, intent(call, SqlKind.NONE), SourceKind.POOL, origin());
          return unopened.isKept();
        };
    return connection.dialect().has(Trait.KEEPS_SETUP) && ThreadCalls.callUnfenced(question);
  }

  /** Asks the server what is open, and so finds out who commits and how long that may take. */
  private CommitMode findMode(
      FencedCall call, TransactionFence open, AccessIntent intent, boolean direct)
      throws SQLException {
    boolean emulated = connection.autoCommit.isEmulated();
    boolean managed =
        !emulated
            && (transaction.joinedCall() != null
                || connection.isBypassed()
                || call.manages(connection));
    boolean meantToWrite = managed && !connection.isReadOnly() && !transaction.hasSettings();
    length =
        emulated
            ? connection.autoCommit.length()
            : meantToWrite ? TransactionLength.WORK : TransactionLength.OPEN_ENDED;
    boolean pooled = connection.isPooled();
    SourceKind source =
        (pooled && !connection.sawBegin() && !emulated) || transaction.continuesEarlierUse()
            ? SourceKind.POOL
            : isAlone(call) || emulated ? SourceKind.UNKNOWN : SourceKind.SHARING;
    if (direct) {
      source = connection.isReadOnly() ? SourceKind.DIRECT_READ_ONLY : SourceKind.DIRECT;
    }
    if (open.findOpenWork(call.callChain, intent, source, origin())) {
      call.connections.markSharing(connection.source);
      return new CommitMode.Wrapper();
    }
    if (open.keepsSnapshot() && !KnownPools.lendsUnprepared(connection.source)) {
      String type = connection.source.getClass().getName();
      CallWarning.SNAPSHOT_KEPT.log(call, type, type);
    }
    if (emulated
        || ((connection.announcedBegin() || managed || pooled) && !open.expectsUnseenEnd())) {
      return new CommitMode.Proxy();
    }
    return open.isKept() ? new CommitMode.Wrapper() : new CommitMode.ProxyOrWrapper();
  }

  private SetupOrigin origin() {
    if (connection.autoCommit.isEmulated()) {
      return SetupOrigin.HOLDFAST;
    }
    if (transaction.continuesEarlierUse() || transaction.hasLocalState()) {
      return SetupOrigin.BORROWER;
    }
    if (transaction.isDisposable()) {
      return SetupOrigin.DISPOSABLE;
    }
    return transaction.joinedCall() == null ? SetupOrigin.UNSEEN : SetupOrigin.BORROWER;
  }

  void prepare(FencedCall call, TransactionFence proven, SqlKind next) throws SQLException {
    if (next.locksRows()) {
      proven.createDeferredTable(
          intent(call, next),
          isAlone(call) && !transaction.hasSettings() && transaction.joinedCall() == null);
    }
    // SET TRANSACTION must precede everything that prepares the transaction.
    if (!next.isSetting()) {
      proven.prepare(
          next,
          transaction.kind().isSetting(),
          next.locksRows() || length != TransactionLength.OPEN_ENDED,
          mode.commitsUnseen() || call.connections.hasHandedOver());
    }
  }

  private AccessIntent intent(FencedCall call, SqlKind next) {
    return new AccessIntent(
        connection.isReadOnly() && !connection.loan.isFlagPostponed(),
        connection.router() != null,
        next.writes(),
        call.replicasOf(connection),
        () -> call.connections.sharesReadOnlyFlag(connection));
  }

  /** The call of another transaction on this thread, for whose guard row this one would wait. */
  private @Nullable FencedCall lockingCall(FencedCall call, SqlKind next, TransactionFence own)
      throws SQLException {
    // A transaction that was checked before a statement that may commit may have released its rows
    // since. Then give up only if this one is not meant to write.
    boolean onlyReads =
        !next.writes() && (connection.isReadOnly() || connection.autoCommit.isEmulated());
    for (FencedTransaction other : call.connections.siblingsOf(connection)) {
      if ((other.joinedCall() != null || onlyReads)
          && !other.checks.isCheckedAhead()
          && other.opener.locksGuardRowOf(call)
          && own.isInSamePlace(other.opener.requireFence())) {
        return other.opener.provenCall;
      }
    }
    return null;
  }

  public boolean locksGuardRowOf(FencedCall call) {
    FencedCall locking = provenCall;
    return fence != null
        && fence.locksGuardRows()
        && locking != null
        && call.callChain.stream().anyMatch(it -> locking.covers(it.lease));
  }

  /** Where the open transaction has obtained this call's proof, if it has. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public @Nullable DatabaseAddress provenAddress(FencedCall call) {
    return fence != null && provenCall == call ? fence.address() : null;
  }

  /** Whether the transaction has no other borrower's work, as far as the servers have shown. */
  boolean isAlone(FencedCall call) {
    return !call.connections.isSharing(connection.source)
        || (!mode.sharesTransaction() && connection.isPooled());
  }
}
