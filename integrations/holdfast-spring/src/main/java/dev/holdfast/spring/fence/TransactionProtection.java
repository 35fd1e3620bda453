package dev.holdfast.spring.fence;

import dev.holdfast.Lease;
import dev.holdfast.guard.fence.call.FencedTransaction;
import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * The fence of one Spring transaction: the call under which it has begun, and the calls that have
 * joined it since. They fence it until it ends, even if their locks are unlocked earlier. Its
 * {@code LockedTransaction} reports each phase. Confined to the transaction's thread.
 */
public final class TransactionProtection {
  private static final String SUSPENDED_MESSAGE =
      "it has locked while its caller's transaction was suspended, and that transaction has resumed"
          + " before the unlock. Remove REQUIRES_NEW or NOT_SUPPORTED from the method that locks, or"
          + " lock outside the transaction";

  /** A transaction that a listener has seen begin under a call. */
  record Begun(FencedManager manager, DefaultTransactionStatus status, MethodCall call) {}

  private record Bound(FencedManager manager, @Nullable FencedConnection connection) {}

  private final ThreadFence thread;
  private final ThreadFence.Pin pin;
  private final boolean begunUnderHold;
  @Nullable Begun begun;

  /** Known if it has {@link #begun}. Asking earlier would make JPA borrow a second one. */
  @Nullable Connection connection;

  /** Its call chain includes the calls that have joined earlier. */
  @Nullable MethodCall lastJoined;

  /** The leases that could not join. */
  final Set<Exclusion> exclusions = new LinkedHashSet<>(0);

  /** The connections that the transaction runs on. Null until a lock asks. */
  private @Nullable List<Bound> bound;

  private boolean suspended;
  private @Nullable RuntimeException refusal;
  private boolean open = true;

  /** The flag tells whether the transaction has begun under the thread's current calls. */
  public TransactionProtection(ThreadFence thread, boolean begunUnderCalls) {
    this.thread = thread;
    this.pin = thread.pin(begunUnderCalls ? thread.get() : null);
    this.begunUnderHold = begunUnderCalls && !thread.leases.isEmpty();
    thread.transactions.push(this);
  }

  /** Throws if the transaction cannot be fenced. The caller must then roll it back. */
  public void afterBegin(FencedManager manager, DefaultTransactionStatus status) {
    MethodCall call = pin.call();
    if (call != null) {
      begun = new Begun(manager, status, call);
      manager.afterBegin(call, status.isReadOnly(), () -> thread.restore(status));
      connection = manager.transactionsConnection();
    }
  }

  boolean isOpen() {
    return open;
  }

  /** Whether the call, or a later one in its chain, has begun this transaction. */
  boolean hasBegunUnder(MethodCall call) {
    return begun != null && begun.call.callChain.includes(call);
  }

  public boolean hasBegunUnder(Lease lease) {
    MethodCall call = pin.call();
    return open && call != null && call.covers(lease);
  }

  /** Whether the commit checks this lease. */
  public boolean covers(Lease lease) {
    MethodCall call = lastJoinedOr(pin.call());
    return call != null && call.covers(lease);
  }

  void rollBack() {
    if (begun != null && !begun.status.isCompleted()) {
      begun.manager.transactionManager.rollback(begun.status);
    }
  }

  @Nullable MethodCall findJoined(Lease lease, boolean exclusive) {
    return lastJoined == null ? null : (MethodCall) lastJoined.callChain.find(lease, exclusive);
  }

  @Nullable MethodCall lastJoinedOr(@Nullable MethodCall other) {
    return lastJoined == null ? other : lastJoined;
  }

  /** Throws unless a call with a new lock can {@link #join} this transaction safely. */
  void requireJoinable(FencedMethod method) {
    String reason = reasonNotToJoin(method);
    if (reason != null) {
      throw method.unfenceable(reason);
    }
  }

  @Nullable String reasonNotToJoin(FencedMethod method) {
    if (!exclusions.isEmpty()) {
      return exclusions.iterator().next().reason();
    }
    try {
      List<Bound> all = bound(method.setup());
      if (all.size() != 1) {
        return "its caller must be in the transaction of exactly one JDBC or JPA transaction manager."
            + " Acquire the lock around the caller's transactions";
      }
      FencedConnection observed = all.get(0).connection;
      return observed != null
          ? Snapshots.reasonNotToJoin(observed)
          : "its caller's transaction uses a data source that has no proxy, so it may have read stale"
              + " data unnoticed. "
              + method.setup().proxyAdvice().of(all.get(0).manager.source);
    } catch (SQLException error) {
      throw Fencing.translate("Inspect the caller's transaction", error);
    }
  }

  private List<Bound> bound(Fencing.Setup setup) throws SQLException {
    if (bound == null) {
      Map<DataSource, Bound> found = new LinkedHashMap<>();
      for (FencedManager manager : setup.managers()) {
        if (!found.containsKey(manager.source) && manager.isInTransaction()) {
          found.put(manager.source, new Bound(manager, manager.observedConnection()));
        }
      }
      bound = List.copyOf(found.values());
    }
    return bound;
  }

  /**
   * Whether a statement on this connection is the work of this transaction, and of no inner one.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  boolean runsOn(TrackedConnection used) throws SQLException {
    // A manager that Holdfast cannot fence, such as that of JTA, may use any connection.
    if (bound == null || bound.isEmpty()) {
      return open && !suspended;
    }
    for (Bound it : bound) {
      if (open
          && it.connection != null
          && it.connection.tracked() == used
          && it.manager.observedConnection() == it.connection) {
        return true;
      }
    }
    return false;
  }

  RuntimeException refuse(RuntimeException failure) {
    refusal = failure;
    return failure;
  }

  /** Makes the commit check the call's token too. Returns the step that undoes this. */
  Runnable join(MethodCall call) {
    MethodCall earlier = lastJoined;
    Runnable undo;
    try {
      undo = joinedTransaction().join(call);
    } catch (SQLException error) {
      throw Fencing.translate("Join the caller's transaction", error);
    }
    lastJoined = call;
    return () -> {
      lastJoined = earlier;
      undo.run();
    };
  }

  private FencedTransaction joinedTransaction() throws SQLException {
    return Objects.requireNonNull(joinable().connection).resolve().transaction();
  }

  private Bound joinable() {
    return Objects.requireNonNull(bound).get(0);
  }

  /** Waits for an earlier holder's commit now, while the lock can still be withdrawn. */
  public void proveJoined() {
    if (lastJoined != null && exclusions.isEmpty()) {
      Fencing.run("Record the fencing token", () -> joinedTransaction().proveJoined());
    }
  }

  public void onSuspend() {
    exclusions.forEach(Exclusion::checkEntities);
    suspended = true;
  }

  /** The flag tells whether work has run meanwhile that was in no transaction of its own. */
  public void onResume(boolean afterUnseenWork) {
    suspended = false;
    if (afterUnseenWork && begun != null && begun.manager.proxyBypassable) {
      // Spring offers no hook for binding a fenced connection before such work runs.
      begun.call.markMayHaveCommitted();
      RuntimeException _ =
          begun.call.rejectAsUnfenceable(
              "it suspended its transaction (NOT_SUPPORTED) on a data source that has no proxy,"
                  + " so what ran meanwhile was not checked. "
                  + begun.call.setup.proxyAdvice().of(begun.manager.source),
              null);
    }
    // A lock that is newer than the suspension cannot join this transaction, nor refresh it.
    for (FencedLease fenced : thread.leases) {
      if (open && !covers(fenced.lease)) {
        fenced.exclude(this, SUSPENDED_MESSAGE);
      }
    }
  }

  /** JPA may have postponed its writes until after the unlock. */
  public void throwIfRefused() {
    exclusions.forEach(Exclusion::checkEntities);
    if (refusal != null) {
      throw refusal;
    }
  }

  /** Checks the leases, and the tokens too where the proxy's own check would not do. */
  public void checkCommit(DefaultTransactionStatus status) {
    if (lastJoined != null) {
      lastJoined.requireLeases();
      // The proxy would check them during the commit, but JPA would then wrap the exception.
      joinable().manager.flushAndCheck(status, () -> joinedTransaction().checks.beforeCommit());
    }
    if (begun != null) {
      begun.call.requireLeases();
      begun.call.markReachedCommit();
      FencedManager manager = begun.manager;
      FencedConnection own = manager.providerBypassesProxy ? manager.connection(begun.call) : null;
      if (own != null) {
        manager.flushAndCheck(status, () -> own.resolve().transaction().checks.beforeCommit());
      }
    }
  }

  /** Makes the calls remember a loss, which explains a failure of the rollback. */
  public void beforeRollback() {
    MethodCall call = lastJoinedOr(begunUnderHold && begun != null ? begun.call : null);
    if (call != null) {
      FencedTransaction.quietly(call::requireLeases);
    }
  }

  /**
   * Throws a rejection in place of the failure of the commit or rollback. JPA wraps the rejection,
   * and the database may have ended the session while this process was paused.
   */
  public void explainFailure() {
    MethodCall call = lastJoinedOr(begun == null ? null : begun.call);
    if (call != null) {
      call.throwIfCallChainRejected();
    }
  }

  public void end() {
    if (open) {
      open = false;
      thread.transactions.remove(this);
      pin.close();
    }
  }
}
