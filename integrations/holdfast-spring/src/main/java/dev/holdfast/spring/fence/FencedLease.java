package dev.holdfast.spring.fence;

import dev.holdfast.Lease;
import dev.holdfast.Partition;
import dev.holdfast.PartitionWorker;
import dev.holdfast.spring.fence.MethodCall.Subject;
import dev.holdfast.spring.jpa.PersistenceContexts;
import dev.holdfast.spring.support.Steps;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Fences a thread with one lease, from a {@code lock} or the start of a worker until {@link
 * #tryEnd}. Its call spans all transactions meanwhile, because it validates the reads of one when a
 * later one writes. Confined to that thread.
 */
public final class FencedLease {

  private final ThreadFence thread;
  private final FencedMethod method;
  final Lease lease;
  private final boolean exclusive;

  /** Replaced if a call before it in the chain ends. It may be that of a fenced method. */
  private MethodCall call;

  /** The open transaction that the call has joined, if any. */
  private @Nullable TransactionProtection joined;

  private Runnable undoJoin = () -> {};
  private final List<Exclusion> exclusions = new ArrayList<>(0);
  private Subject subject = Subject.HOLD;

  /**
   * Begins to fence the thread. Even if {@link #prepare} throws, {@link #tryEnd} must follow.
   *
   * @param open the thread's transaction, unless it is too late to join it
   */
  public FencedLease(
      ThreadFence thread,
      FencedMethod method,
      Lease lease,
      boolean exclusive,
      @Nullable TransactionProtection open) {
    this.thread = thread;
    this.method = method;
    this.lease = lease;
    this.exclusive = exclusive;
    method.requireProxies();
    MethodCall outer = thread.get();
    MethodCall found = open == null ? null : open.findJoined(lease, exclusive);
    if (found != null) {
      call = found;
      joined = open;
    } else if (outer != null && outer.covers(lease, exclusive)) {
      call = Objects.requireNonNull((MethodCall) outer.callChain.find(lease, exclusive));
    } else if (open == null) {
      call = newCall(outer);
    } else {
      String reason = open.reasonNotToJoin(method);
      call = newCall(reason == null ? open.lastJoinedOr(outer) : outer);
      if (reason == null) {
        undoJoin = open.join(call);
        joined = open;
      } else {
        exclude(open, reason);
      }
    }
    thread.add(this, method.setup());
  }

  public void prepare() {
    call.throwIfRejected();
    call.prepareManagers();
  }

  /** Leaves the caller's transaction as it was before the lock. No work may have run since. */
  public void withdraw() {
    undoJoin.run();
    joined = null;
  }

  void exclude(TransactionProtection transaction, String reason) {
    if (exclusions.stream().noneMatch(it -> it.transaction().equals(transaction))) {
      var exclusion =
          new Exclusion(this, transaction, reason, PersistenceContexts.watchTransaction());
      exclusions.add(exclusion);
      thread.exclusions.add(exclusion);
      transaction.exclusions.add(exclusion);
      // This finds a provider whose changes Holdfast cannot see.
      var _ = exclusion.checkEntities();
    }
  }

  /** Whether the lock could not join a transaction, whose entities it must leave alone. */
  public boolean excludesCaller() {
    return !exclusions.isEmpty();
  }

  /** Why the thread's statements fail because of this lease, if they do. */
  public @Nullable RuntimeException rejection() {
    return call.rejection();
  }

  private MethodCall newCall(@Nullable MethodCall outer) {
    MethodCall created = method.newCall(thread, lease, exclusive, outer);
    created.subject = subject;
    return created;
  }

  /** Returns the last call of a chain that continues {@code last} and includes this lease. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  MethodCall follow(@Nullable MethodCall last) {
    if (last != null && last.covers(lease, exclusive)) {
      return last;
    }
    if (isJoined()) {
      // An open transaction keeps the locks of all calls that have joined it.
      MethodCall all = Objects.requireNonNull(Objects.requireNonNull(joined).lastJoined);
      if (last == null || all.callChain.includes(last)) {
        return all;
      }
    } else if (call.outer() == last && !call.hasReturned()) {
      return call;
    }
    MethodCall replacement = newCall(last);
    replacement.replace(call);
    call = replacement;
    return replacement;
  }

  private boolean isJoined() {
    return joined != null && joined.isOpen();
  }

  /** Fences a partition's worker. Throws a rejection that it has swallowed. */
  public void runWorker(PartitionWorker worker, Partition partition) throws Exception {
    subject = Subject.WORKER;
    call.subject = subject;
    MethodCall own = call;
    try (AutoCloseable _ = () -> thread.rollBackTransactionsUnder(own)) {
      worker.run(partition);
      // The worker's next call would join that transaction, and never commit.
      thread.requireNoTransactionUnder(own);
      Objects.requireNonNull(thread.get()).throwIfCallChainRejected();
    }
  }

  /**
   * Stops fencing the thread, unless a running method or transaction has begun under this lease.
   *
   * @param retry runs when that has ended
   */
  public boolean tryEnd(Runnable retry) {
    if (subject == Subject.HOLD) {
      call.subject = Subject.METHOD; // No message may ask for an unlock any more.
    }
    return !thread.postpone(this, retry);
  }

  /** Ends what the call has left open outside Spring's transactions. */
  public void end() {
    try (Steps steps = new Steps()) {
      for (Exclusion exclusion : exclusions) {
        thread.exclusions.remove(exclusion);
        exclusion.transaction().exclusions.remove(exclusion);
        steps.run(exclusion::end);
      }
      exclusions.clear();
      steps.run(() -> thread.remove(this));
      call.markReturned();
      boolean held = lease.isHeld();
      // Code that skips its unlock sees no exception here, so its own commit must fail instead.
      steps.run(() -> call.endConnections(held, /* keepsWrites= */ !held));
      if (!isJoined()) {
        // The commit of a joined transaction checks this.
        steps.run(call::requireFreshReads);
      }
    }
  }

  /** Fences the thread again after the {@link #end}. */
  public void resume(boolean canUnlock) {
    subject = canUnlock ? Subject.HOLD : Subject.METHOD;
    thread.add(this, method.setup());
  }

  /** Fails every statement until the end. */
  RuntimeException refuse(String reason) {
    return call.rejectAsUnfenceable(reason, null);
  }

  /** Whether a write may have been committed under this fence. */
  public boolean mayHaveCommitted() {
    return call.outcome.mayHaveCommitted();
  }
}
