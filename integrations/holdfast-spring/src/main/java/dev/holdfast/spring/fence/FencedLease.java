package dev.holdfast.spring.fence;

import dev.holdfast.Lease;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.ThreadCalls;
import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.spring.support.ThreadTransaction;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One lease in a {@link HoldFence}, and the call that fences it. That call spans all transactions
 * under the lock, because it validates the reads of one when a later one writes. Confined to the
 * holder's thread.
 */
public final class FencedLease {

  /** What {@link #enclose} runs. */
  @FunctionalInterface
  public interface Work {
    void run() throws Exception;
  }

  private final FencedMethod method;
  private final Lease lease;
  private final String store;
  private final boolean exclusive;
  private final Duration waitFor;

  /** Null until {@link #begin}, and in a test-managed transaction, whose commit is not checked. */
  private @Nullable MethodCall call;

  /** False if the call is that of a fenced method or another hold with the same lease. */
  private boolean ownsCall;

  /** The transaction that was open at the lock, if any. */
  private @Nullable TransactionWatch transaction;

  /** Null until the unlock. */
  private @Nullable Runnable afterEnd;

  /** Describes the lease of a single lock, which {@code method} has acquired. */
  public FencedLease(
      FencedMethod method, Lease lease, String store, boolean exclusive, Duration waitFor) {
    this.method = method;
    this.lease = lease;
    this.store = store;
    this.exclusive = exclusive;
    this.waitFor = waitFor;
  }

  /** Throws if a new lock of the thread could not be fenced. Called before the wait for it. */
  public static void checkFenceable(FencedMethod method) {
    if (!isInTestTransaction(method)) {
      requireProxies(method);
      if (canJoin()) {
        JoinedTransaction.requireJoinable(method.setup(), method.methodName);
      }
    }
  }

  /** Prepares work that other threads will {@link #enclose}, or throws if it cannot be fenced. */
  public static void prepare(FencedMethod method) {
    requireProxies(method);
    // The probe could be given the caller's connection. The first call then does its work.
    if (!ThreadTransaction.isActive()) {
      method.prepare();
    }
  }

  private static boolean isInTestTransaction(FencedMethod method) {
    return ThreadTransaction.isOpen() && method.setup().testTransactions().isActive();
  }

  /** In a completion callback, the lock's statements begin a new database transaction. */
  private static boolean canJoin() {
    return ThreadTransaction.isOpen() && !JoinedTransaction.isCommitting();
  }

  /** The substitutes for a proxy need a call that encloses each of its transactions. */
  private static void requireProxies(FencedMethod method) {
    for (FencedManager manager : method.setup().managers()) {
      if (manager.proxyBypassable) {
        throw FencedMethod.unfenceableError(
            method.methodName,
            "a fenced lock needs a proxy for the data source of each transaction manager. "
                + method.setup().proxyAdvice().of(manager.source));
      }
    }
  }

  /** Fences the thread's statements from now on. Even if this throws, {@link #unlock} follows. */
  public void begin() {
    if (isInTestTransaction(method)) {
      return;
    }
    requireProxies(method);
    transaction = canJoin() ? TransactionWatch.ofCurrent() : null;
    MethodCall outer = MethodCall.current();
    call = findIn(outer);
    if (call != null) {
      HoldFence.add(this);
      return;
    }
    JoinedTransaction joined = transaction == null ? null : JoinedTransaction.current();
    outer = joined == null ? outer : joined.lastJoinedCall();
    MethodCall earlier = findIn(outer);
    JoinedTransaction joining =
        transaction == null || earlier != null
            ? null
            : JoinedTransaction.requireJoinable(setup(), method.methodName);
    MethodCall current = earlier == null ? newCall(outer) : earlier;
    call = current;
    ThreadCalls.setMethod(current);
    HoldFence.add(this);
    CallScope.prepareManagers(current);
    if (joining != null) {
      joining.join(current);
    }
  }

  private MethodCall newCall(@Nullable MethodCall outer) {
    MethodCall created = method.newCall(lease, store, exclusive, waitFor, outer);
    created.isHold = true;
    ownsCall = true;
    return created;
  }

  /**
   * Lets the next {@link HoldFence#update} end the fence, unless something still depends on it.
   *
   * @param afterEnd runs when it has ended, so that the lock may be released
   */
  public void unlock(Runnable afterEnd) {
    if (call == null) {
      afterEnd.run();
      return;
    }
    if (canJoin()) {
      // A manager that is not a bean has begun its transaction unseen.
      var _ = TransactionWatch.ofCurrent();
    }
    call.isUnlocked |= ownsCall;
    this.afterEnd = afterEnd;
  }

  /** Fences a partition's worker on its own thread. Throws a rejection that it has swallowed. */
  @SuppressWarnings("try") // An exception of the work must suppress one of the unlock.
  public void enclose(Work work) throws Exception {
    try (AutoCloseable unlocking = this::endWorker) {
      begin();
      // No unlock of the application ends this call, so no message may ask for one.
      call().isHold = false;
      call().isWorker = true;
      work.run();
      // The worker's next call would join that transaction, and never commit.
      if (!call().openTransactions.isEmpty()) {
        throw call().rejectAsUnfenceable(FencedCall.OPEN_TRANSACTION_MESSAGE, null);
      }
      Objects.requireNonNull(MethodCall.current()).throwIfCallChainRejected();
    }
  }

  private void endWorker() {
    ExitSteps steps = new ExitSteps();
    steps.always(HoldFence::update);
    steps.always(() -> unlock(() -> {}));
    if (call != null) {
      call.openTransactions.descendingIterator().forEachRemaining(it -> steps.always(it::rollback));
    }
    steps.run();
  }

  /** Whether the thread's statements fail, because this or a nested lock was rejected. */
  public static boolean isThreadRejected() {
    MethodCall current = MethodCall.current();
    return current != null && current.isRejected();
  }

  /** Whether a write may have been committed under this fence. */
  public boolean mayHaveCommitted() {
    return call != null && call.outcome.mayHaveCommitted();
  }

  Fencing.Setup setup() {
    return method.setup();
  }

  boolean isLocked() {
    return afterEnd == null;
  }

  boolean wasLockedIn(TransactionWatch watch) {
    return transaction == watch;
  }

  @Nullable MethodCall findIn(@Nullable MethodCall last) {
    return last == null ? null : (MethodCall) last.callChain.find(lease, exclusive);
  }

  boolean isNeededBy(@Nullable MethodCall last) {
    return ownsCall && last != null && last.callChain.includes(call());
  }

  /** Fails every statement until the unlock. */
  RuntimeException refuse(String reason) {
    return call().rejectAsUnfenceable(reason, null);
  }

  /**
   * Returns the last call of a chain that continues {@code last} and includes this lease.
   *
   * @param callEnds receives the end of a call that had to be replaced
   */
  MethodCall follow(@Nullable MethodCall last, List<Runnable> callEnds) {
    if (last != null && findIn(last) != null) {
      return last;
    }
    MethodCall old = call();
    int between = old.callChain.size() - 1 - (last == null ? 0 : last.callChain.size());
    // An open transaction keeps the locks of the calls that have joined it before this one.
    if ((last == null || old.callChain.includes(last))
        && (isInOpenTransaction() || (ownsCall && between == 0))) {
      return old;
    }
    if (ownsCall) {
      callEnds.add(() -> end(old));
    }
    MethodCall replacement = newCall(last);
    replacement.replace(old);
    call = replacement;
    return replacement;
  }

  private boolean isInOpenTransaction() {
    return transaction != null && !transaction.hasEnded();
  }

  void endCall() {
    if (ownsCall) {
      end(call());
      if (!isInOpenTransaction()) {
        // The commit of a joined transaction checks this.
        call().requireFreshReads();
      }
    }
  }

  void afterEnd() {
    Objects.requireNonNull(afterEnd).run();
  }

  /** Ends what the call has left open outside Spring's transactions. */
  private void end(MethodCall ended) {
    ended.markReturned();
    ExitSteps steps = new ExitSteps();
    for (TrackedConnection connection : ended.connections.stream().toList()) {
      boolean inCallback = isCompleting(connection);
      boolean held = lease.isHeld();
      // Code that skips its unlock sees no exception here, so its own commit must fail instead.
      if (held || inCallback || connection.transaction().end.uncommittedWriter() == null) {
        steps.always(() -> connection.callEnded(ended, inCallback, held));
      }
    }
    steps.run();
  }

  /** Whether Spring will commit the connection after the completion callbacks that are running. */
  private boolean isCompleting(TrackedConnection connection) {
    try {
      for (FencedManager manager : setup().managers()) {
        FencedConnection bound = manager.jpa ? null : manager.observedConnection();
        if (bound != null && bound.isTransactionCompleted() && bound.tracked() == connection) {
          return true;
        }
      }
      return false;
    } catch (SQLException closed) {
      return false;
    }
  }

  private MethodCall call() {
    return Objects.requireNonNull(call);
  }
}
