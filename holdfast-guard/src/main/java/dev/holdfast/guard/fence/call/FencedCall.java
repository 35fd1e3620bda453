package dev.holdfast.guard.fence.call;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.fence.lease.LeaseKey;
import dev.holdfast.guard.fence.protocol.CallClock;
import dev.holdfast.guard.fence.protocol.Claim;
import dev.holdfast.guard.fence.protocol.Fencer;
import dev.holdfast.guard.fence.protocol.ReplicaWait;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.sql.LockRow;
import dev.holdfast.store.support.LeaseTimes;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of one fenced call: its lease, its connections and the outcome of its transactions. A
 * subclass supplies the exceptions of its API. Confined to its thread.
 */
public abstract class FencedCall extends Claim {

  /** JDBC work without a result. */
  @FunctionalInterface
  public interface SqlAction {
    void run() throws SQLException;
  }

  public static final String OPEN_TRANSACTION_MESSAGE =
      "it returned with a transaction still open, which was rolled back";

  private static final int MAX_CAUSES = 16;

  final Fencer fencer;
  final LeaseKey key;

  /**
   * This call and the fenced calls that enclose it or have joined the same transaction, oldest
   * first. Guard rows are locked in this order.
   */
  public final CallChain callChain;

  /** The connections that the outermost call uses. */
  public final CallConnections connections;

  public final CallOutcome outcome = new CallOutcome();

  /** Whether this call has ended. A transaction that it has joined may still need it. */
  private boolean returned;

  /** The last call before this one in {@link #callChain} that was running when this one began. */
  private final @Nullable FencedCall activeOuter;

  /** Set only on the first call of a chain: whether any call in the chain has been rejected. */
  private boolean hasRejection;

  /** The subject of messages. */
  protected final String methodName;

  public final String store;

  private boolean reachedCommit;

  private @Nullable RuntimeException rejection;
  private @Nullable LockRow lockRow;
  private boolean lockRowIsWriters;

  @SuppressWarnings("this-escape") // The chain only stores the reference.
  protected FencedCall(
      String methodName,
      Lease lease,
      String store,
      boolean exclusive,
      Duration maxWait,
      Fencer fencer,
      CallClock clock,
      @Nullable FencedCall outer,
      @Nullable FencedCall related) {
    super(lease, exclusive, maxWait, clock);
    this.methodName = methodName;
    this.store = store;
    this.fencer = fencer;
    this.key = new LeaseKey(lease);

    this.connections = related == null ? new CallConnections() : related.connections;
    FencedCall suspended = connections.joinedCallOf(lease, exclusive);
    if (suspended != null) {
      // Its transaction would otherwise take this call's commit for an earlier holder's.
      shareHistory(suspended);
    }

    this.callChain = (outer == null ? new CallChain() : outer.callChain).append(this);
    this.activeOuter = running(outer);
  }

  private static @Nullable FencedCall running(@Nullable FencedCall call) {
    while (call != null && call.returned) {
      call = call.activeOuter;
    }
    return call;
  }

  /** The call before this one in {@link #callChain}, if any. */
  public @Nullable FencedCall outer() {
    return callChain.size() == 1 ? null : callChain.get(callChain.size() - 2);
  }

  /** Makes this new call replace one of the same lease, whose enclosing calls have changed. */
  public void replace(FencedCall earlier) {
    takeOverHistory(earlier);
    if (earlier.outcome.hasFencedStatement()) {
      outcome.sawStatement();
    }
    if (earlier.outcome.mayHaveCommitted()) {
      markMayHaveCommitted();
    }
    if (earlier.rejection != null) {
      rejection = earlier.rejection;
      callChain.get(0).hasRejection = true;
    }
  }

  public void markReturned() {
    returned = true;
  }

  public boolean hasReturned() {
    return returned;
  }

  /** Whether the owner of a transaction fences this call's lock. */
  protected boolean isFencedBy(FencedCall owner) {
    return owner.covers(lease);
  }

  /** Whether a call in {@link #callChain} holds this lease. */
  public boolean covers(Lease held) {
    return covers(held, false);
  }

  /** Whether a call in {@link #callChain} fences this lease, exclusively if so requested. */
  public boolean covers(Lease held, boolean exclusively) {
    return callChain.find(held, exclusively) != null;
  }

  @Override
  public @Nullable LockRow lockRow() {
    // After a downgrade, the row must show a reader's grant, which still excludes all writers.
    boolean writer = exclusive && (!(lease instanceof StoreLease known) || known.isExclusive());
    if (lockRow == null || lockRowIsWriters != writer) {
      try {
        lockRow = LockRow.of(lease, writer).orElse(null);
        lockRowIsWriters = writer;
      } catch (LockLostException lost) {
        throw reject(lost);
      }
    }
    return lockRow;
  }

  /**
   * Notes that the calls may have committed data. Called before the commit, because a commit that
   * throws may still have taken effect.
   */
  public void markMayHaveCommitted() {
    callChain.forEach(call -> call.outcome.mayCommit());
  }

  /** That of the outermost call, whose caller decides whether to retry. */
  public CallOutcome wholeOutcome() {
    return callChain.get(0).outcome;
  }

  void markStatement() {
    wholeOutcome().sawStatement();
    for (FencedCall call = this; call != null; call = call.activeOuter) {
      call.outcome.sawStatement();
    }
  }

  /** Notes that a commit has checked the leases, so that a later loss does not fail the calls. */
  public void markReachedCommit() {
    callChain.forEach(call -> call.reachedCommit = true);
  }

  /** Like {@link #requireLeases}, but rejects no call. */
  boolean holdsLeases() {
    return callChain.stream().allMatch(it -> it.rejection == null && it.lease.isHeld());
  }

  /** Throws unless all calls in {@link #callChain} hold their locks and none has been rejected. */
  @Override
  public void requireLeases() {
    callChain.forEach(FencedCall::requireOwnLease);
  }

  /**
   * Like {@link #requireLeases}, but skips joined calls that have already returned. Their leases
   * are checked only at commit, because checking them before each statement would make a loop over
   * many locks take quadratic time.
   */
  public void requireActiveLeases() {
    throwIfCallChainRejected();
    FencedCall lost = null;
    for (FencedCall call = this; call != null; call = call.activeOuter) {
      lost = call.lease.isHeld() ? lost : call;
    }
    if (lost != null) {
      lost.requireOwnLease();
    }
  }

  public void requireOwnLease() {
    throwIfRejected();
    try {
      lease.requireRemaining(Duration.ZERO);
    } catch (LockLostException lost) {
      throw reject(lost);
    }
  }

  public void throwIfCallChainRejected() {
    if (callChain.get(0).hasRejection) {
      callChain.forEach(FencedCall::throwIfRejected);
    }
  }

  public void throwIfRejected() {
    if (rejection != null) {
      throw toCallerException(rejection);
    }
  }

  /**
   * Marks the call as rejected, which fails the current statement, all later statements and the
   * call itself. Throwing is not enough, because Spring swallows exceptions in completion callbacks
   * and while it resets a connection.
   */
  @Override
  public RuntimeException reject(RuntimeException cause) {
    if (rejection == null) {
      rejection = cause;
      callChain.get(0).hasRejection = true;
      if (cause instanceof StaleTokenException stale) {
        // An application that retries may never log the exception.
        stale
            .advice()
            .ifPresent(
                advice -> CallWarning.HELD_LEASE_REJECTED.log(this, advice, stale.getMessage()));
      }
    }
    return toCallerException(rejection);
  }

  @Override
  public RuntimeException rejectAsUnfenceable(String reason, @Nullable Throwable cause) {
    RuntimeException refusal = refusal(reason);
    if (cause != null) {
      refusal.initCause(cause);
    }
    return reject(refusal);
  }

  @Override
  public RuntimeException rejectAsTimedOut(String reason) {
    String message =
        "%s could not use lock '%s' within %s: %s"
            .formatted(methodName, lease.name(), DurationText.of(maxWait), reason);
    return rejectAsNotAcquired(message);
  }

  @Override
  public RuntimeException rejectAsRetryable(String reason) {
    String message = "%s could not use lock '%s': %s".formatted(methodName, lease.name(), reason);
    return rejectAsNotAcquired(message);
  }

  private RuntimeException rejectAsNotAcquired(String message) {
    String explained =
        message
            + LeaseTimes.expired(lease, lease.name())
                .map(time -> ". The lock's " + LeaseTimes.clause(time))
                .orElse("");
    return reject(new LockNotAcquiredException(explained, lease.name(), store, null));
  }

  /**
   * Runs a step whose failure rolls the transaction back. An SQL error rejects the call, because
   * the application or Spring could catch it and continue.
   */
  void runOrReject(SqlAction step) {
    try {
      step.run();
    } catch (SQLException error) {
      throw reject(unchecked("Check the fencing token", error));
    }
  }

  /**
   * Called when the method has returned normally. Throws if the call was rejected and the method
   * swallowed that exception.
   */
  public void checkNormalReturn() {
    throwIfRejected();
    if (!reachedCommit && !outcome.mayHaveCommitted()) {
      // No commit has checked the leases, so check now that the method did not run without its
      // lock.
      requireActiveLeases();
    }
  }

  /** Why this call was rejected, if it was. */
  public final @Nullable RuntimeException rejection() {
    return rejection;
  }

  /** The exception of the first rejected call in {@link #callChain}, if any. */
  public final @Nullable RuntimeException firstRejection() {
    if (!callChain.get(0).hasRejection) {
      return null;
    }
    for (FencedCall call : callChain) {
      if (call.rejection != null) {
        return call.toCallerException(call.rejection);
      }
    }
    return null;
  }

  /** Whether a call in {@link #callChain} was rejected with this exception. */
  protected final boolean isRejection(Throwable failure) {
    return callChain.stream().anyMatch(it -> failure.equals(it.rejection));
  }

  /** The failure and its causes, which may form a cycle. */
  protected static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }

  /** Returns what the application catches for this rejection. */
  protected abstract RuntimeException toCallerException(RuntimeException cause);

  /** Creates the exception for a setup that cannot be fenced. */
  protected abstract RuntimeException refusal(String reason);

  protected abstract RuntimeException unchecked(String task, SQLException error);

  /** The idle timeout has ended the transaction. */
  protected abstract RuntimeException rejectAsIdle(Duration timeout, SQLException cause);

  /** Logs the message, but only once for each key that is not null. */
  protected abstract void warn(@Nullable String key, String message);

  /** Whether the call's own transaction management uses the connection, and will end its work. */
  protected abstract boolean manages(TrackedConnection connection) throws SQLException;

  protected abstract ReplicaWait replicasOf(TrackedConnection reader);

  /** Records the tokens elsewhere, before a read through the transaction of the call's caller. */
  protected abstract void recordBeside(TrackedConnection callers) throws SQLException;

  /** Throws if the call must not use the connection's transaction. */
  protected void beforeStatement(TrackedConnection connection) throws SQLException {}

  /** Called if a commit of writes has thrown. It has been counted in {@link #outcome}. */
  protected void commitFailed(Exception failure) {}
}
