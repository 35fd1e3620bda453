package dev.holdfast.spring.fence;

import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import dev.holdfast.Lease;
import dev.holdfast.spring.support.Steps;
import dev.holdfast.spring.support.Work;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;

/**
 * One run of a fenced method. Each commit on its thread succeeds only if the locks are still held
 * and the database has accepted no higher token. No transaction that the method has begun stays
 * open afterwards. Confined to the calling thread.
 */
public final class CallScope {
  private final ThreadFence thread;
  private final FencedMethod method;

  /** For each lease that the thread has not fenced before, its call. Innermost first. */
  private final Deque<MethodCall> calls = new ArrayDeque<>();

  /** Those of them that this method has created. The others have joined the transaction earlier. */
  private final List<MethodCall> created = new ArrayList<>();

  private final Deque<Runnable> cleanup = new ArrayDeque<>();
  private @Nullable MethodCall innermost;
  private boolean joined;
  private boolean returnedNormally;

  public CallScope(ThreadFence thread, FencedMethod method) {
    this.thread = thread;
    this.method = method;
  }

  /**
   * Runs the work under leases that the thread holds. They are sorted by name, so that all callers
   * lock the guard rows in the same order, and cannot deadlock on them.
   *
   * @param open the caller's transaction, unless it is too late to join it
   * @param keepsLock whether the leases are held until that transaction ends
   */
  @SuppressWarnings("try") // The resources only clean up.
  public @Nullable Object run(
      List<Lease> leases, @Nullable TransactionProtection open, boolean keepsLock, Work work)
      throws Throwable {
    try (ThreadFence.Pin pin = thread.pin(thread.get())) {
      try (AutoCloseable ending = this::end) {
        enter(leases, open, keepsLock, pin);
        Object result = work.run();
        onNormalReturn();
        return result;
      } catch (Throwable failure) {
        for (MethodCall call : calls) {
          failure = call.translateFailure(failure, method.method().place().type());
        }
        throw failure;
      }
    }
  }

  private void enter(
      List<Lease> leases,
      @Nullable TransactionProtection open,
      boolean keepsLock,
      ThreadFence.Pin pin) {
    boolean exclusive = method.method().exclusive();
    for (Lease lease : leases) {
      MethodCall outer = pin.call();
      if (outer != null && outer.covers(lease, exclusive)) {
        continue;
      }
      if (keepsLock && open != null && method.joinsCaller() && !method.isInTestTransaction()) {
        joined = true;
        MethodCall call = open.findJoined(lease, exclusive);
        if (call == null) {
          open.requireJoinable(method);
          call = create(lease, open.lastJoinedOr(outer));
          var _ = open.join(call);
        }
        calls.push(call);
        innermost = open.lastJoinedOr(call);
      } else {
        method.checkCallersTransaction(open, /* keepsLock= */ false);
        if (method.joinsCaller()) {
          continue; // A test's transaction.
        }
        innermost = create(lease, outer);
        calls.push(innermost);
      }
      pin.moveTo(innermost);
    }
    if (innermost != null) {
      prepare(innermost);
      requireJoinedLeases(innermost);
    }
  }

  private MethodCall create(Lease lease, @Nullable MethodCall outer) {
    MethodCall call = method.newCall(thread, lease, method.method().exclusive(), outer);
    created.add(call);
    return call;
  }

  private void prepare(MethodCall call) {
    int propagation = method.method().propagation();
    call.prepareManagers();
    for (FencedManager manager : call.setup.managers()) {
      if (manager.proxyBypassable && propagation == PROPAGATION_NOT_SUPPORTED) {
        // Suspend the caller's transaction now, so that a fenced connection can take its place.
        // Spring's advice would suspend it later, and offers no hook for binding one then.
        TransactionStatus suspension =
            manager.transactionManager.getTransaction(
                new DefaultTransactionDefinition(propagation));
        cleanup.push(() -> manager.transactionManager.commit(suspension));
      }
    }
    BoundConnection.bindAll(call.setup, cleanup);
    boolean transactional =
        propagation == PROPAGATION_REQUIRED
            || propagation == PROPAGATION_REQUIRES_NEW
            || propagation == PROPAGATION_NESTED;
    for (FencedManager manager : call.setup.managers()) {
      Fencing.run(
          "Prepare the fenced call",
          () -> manager.beforeCall(call, !transactional && manager == call.setup.primary()));
    }
  }

  /** The commit of the caller's transaction would detect a loss anyway. This reports it earlier. */
  private void requireJoinedLeases(MethodCall call) {
    if (joined) {
      call.requireActiveLeases();
      calls.forEach(MethodCall::requireOwnLease);
    }
  }

  private void onNormalReturn() {
    if (innermost == null) {
      return;
    }
    requireJoinedLeases(innermost);
    if (!joined) {
      calls.forEach(MethodCall::requireFreshReads);
    }
    thread.requireNoTransactionUnder(innermost);
    // That covers the leases of the calls around it.
    innermost.checkNormalReturn();
    calls.forEach(MethodCall::throwIfRejected);
    returnedNormally = true;
    if (!joined) {
      method.fencing().warnIfUnused(method.method().methodName(), innermost.outcome);
    }
  }

  private void end() {
    try (Steps steps = new Steps()) {
      if (innermost != null) {
        MethodCall last = innermost;
        steps.run(() -> thread.rollBackTransactionsUnder(last));
        MethodCall first = joined ? last : calls.getLast();
        steps.run(() -> first.endConnections(returnedNormally, /* keepsWrites= */ false));
        method.fencing().noteUse(method.method().methodName(), last.outcome);
      }
      created.forEach(MethodCall::markReturned);
      cleanup.forEach(steps::run);
    }
  }
}
