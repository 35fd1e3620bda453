package dev.holdfast.spring.fence;

import dev.holdfast.Lease;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.ThreadCalls;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.support.Steps;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionExecution;

/**
 * The chain of fenced calls that a thread's statements run under. It begins with the calls that
 * running methods and open transactions have {@linkplain Pin pinned}, and continues with those of
 * the {@linkplain FencedLease fenced leases}.
 *
 * <p>Leases end in any order, but a chain can only change at its end. So it is rebuilt when it is
 * next needed, which makes a series of unlocks linear. Confined to the thread.
 */
public final class ThreadFence implements Supplier<@Nullable FencedCall> {

  /** Keeps a call, with those before it, in the chain while a method or a transaction runs. */
  final class Pin implements AutoCloseable {
    private @Nullable MethodCall call;
    private final Map<FencedLease, Runnable> postponed = new LinkedHashMap<>(0);

    @Nullable MethodCall call() {
      return call;
    }

    void moveTo(@Nullable MethodCall next) {
      call = next;
      onChange();
    }

    @Override
    public void close() {
      pins.removeLastOccurrence(this);
      onChange();
      // A fenced method that has ended may have unbound them.
      if (setup != null && !leases.isEmpty()) {
        BoundConnection.bindAll(setup, unbinding);
      }
      try (Steps steps = new Steps()) {
        postponed.values().forEach(steps::run);
      }
    }
  }

  /** Outermost first. */
  private final Deque<Pin> pins = new ArrayDeque<>(2);

  /** Oldest first. */
  final Set<FencedLease> leases = new LinkedHashSet<>(2);

  /** The open transactions that have begun under a call or that one has joined, innermost first. */
  final Deque<TransactionProtection> transactions = new ArrayDeque<>(2);

  final Set<Exclusion> exclusions = new LinkedHashSet<>(0);

  /** What a transaction that is beginning has unbound. */
  final Map<TransactionExecution, BoundConnection> displaced = new HashMap<>(0);

  private final Deque<Runnable> unbinding = new ArrayDeque<>(0);
  private Fencing.@Nullable Setup setup;
  private @Nullable MethodCall last;
  private boolean outdated;

  /** Whether the code under the leases has got an exception because of a lock. */
  private boolean failed;

  /** The last call of the chain; null if the thread is not fenced. */
  @Override
  public @Nullable MethodCall get() {
    if (outdated) {
      MethodCall call = pins.isEmpty() ? null : pins.getLast().call;
      for (FencedLease lease : leases) {
        call = lease.follow(call);
      }
      last = call;
      outdated = false;
    }
    return last;
  }

  private void onChange() {
    outdated = true;
    ThreadCalls.setMethods(pins.isEmpty() && leases.isEmpty() ? null : this);
  }

  Pin pin(@Nullable MethodCall call) {
    Pin pin = new Pin();
    pins.addLast(pin);
    pin.moveTo(call);
    return pin;
  }

  void add(FencedLease lease, Fencing.Setup used) {
    last = lease.follow(get());
    leases.add(lease);
    ThreadCalls.setMethods(this);
    setup = used;
    BoundConnection.bindAll(used, unbinding);
  }

  /**
   * If a pin needs the lease, runs the action at the end of the outermost one, and returns true.
   */
  boolean postpone(FencedLease lease, Runnable action) {
    for (Pin pin : pins) {
      if (pin.call != null && pin.call.covers(lease.lease)) {
        pin.postponed.put(lease, action);
        return true;
      }
    }
    return false;
  }

  void remove(FencedLease lease) {
    leases.remove(lease);
    failed &= !leases.isEmpty();
    onChange();
    while (leases.isEmpty() && !unbinding.isEmpty()) {
      unbinding.pop().run();
    }
  }

  public void markFailed() {
    failed = !leases.isEmpty();
  }

  public boolean hasFailed() {
    return failed;
  }

  /** Whether the thread's statements already check this lease's token. */
  public boolean covers(Lease lease, boolean exclusive) {
    MethodCall call = get();
    return call != null && call.covers(lease, exclusive);
  }

  /** Whether the thread's statements fail because a lock is lost. */
  public boolean hasReportedLoss() {
    RuntimeException rejection = rejection();
    return rejection instanceof FencedRollbackException
        || rejection instanceof PartialCommitException;
  }

  /** Why the thread's statements fail, if one of its calls was rejected. */
  public @Nullable RuntimeException rejection() {
    // An outdated chain still has each rejection, so one without any need not be rebuilt.
    MethodCall call = last == null || last.firstRejection() != null ? get() : null;
    return call == null ? null : call.firstRejection();
  }

  /** The last call to join one of the thread's open transactions, including suspended ones. */
  @Nullable MethodCall lastJoined() {
    for (TransactionProtection transaction : transactions) {
      if (transaction.lastJoined != null) {
        return transaction.lastJoined;
      }
    }
    return null;
  }

  void requireNoTransactionUnder(MethodCall call) {
    if (transactions.stream().anyMatch(it -> it.hasBegunUnder(call))) {
      throw call.rejectAsUnfenceable(FencedCall.OPEN_TRANSACTION_MESSAGE, null);
    }
  }

  void rollBackTransactionsUnder(MethodCall call) {
    try (Steps steps = new Steps()) {
      for (TransactionProtection transaction : List.copyOf(transactions)) {
        if (transaction.hasBegunUnder(call)) {
          steps.run(transaction::rollBack);
        }
      }
    }
  }

  /** Called before a manager begins a new transaction. Throws if that could not be fenced. */
  public void beforeBegin(FencedManager manager, TransactionExecution transaction) {
    MethodCall call = get();
    if (call == null) {
      return;
    }
    if (leases.isEmpty() || call.subject == MethodCall.Subject.WORKER) {
      // Under a hold, this transaction may be that of the helper that unlocks.
      call.requireLeases();
    }
    if (manager.providerBypassesProxy && manager.routesLazily()) {
      throw call.rejectAsUnfenceable(
          "its JPA provider chooses the database at a statement that Holdfast cannot see. Declare"
              + " the LocalContainerEntityManagerFactoryBean as a bean, or let the data source get"
              + " a proxy. "
              + call.setup.proxyAdvice().of(manager.source),
          null);
    }
    BoundConnection bound = BoundConnection.suspend(manager.source);
    if (bound != null) {
      displaced.put(transaction, bound);
    }
  }

  /** Binds again what {@link #beforeBegin} has unbound. */
  public void restore(TransactionExecution transaction) {
    BoundConnection bound = displaced.remove(transaction);
    if (bound != null) {
      bound.resume();
    }
  }
}
