package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.held.HeldLocks.Grant;
import dev.holdfast.spring.held.HeldLocks.Hold;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.spring.support.ThreadTransaction;
import dev.holdfast.store.support.LeaseTimes;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The locks that one Spring transaction keeps until it ends. Confined to its thread, except that a
 * JTA server may end the transaction on another. This class loads without spring-tx.
 */
public final class KeptLocks implements HeldLocks.Scope {

  private static final Logger LOGGER = System.getLogger(KeptLocks.class.getName());

  private static final String LEASE_TIME_ADVICE =
      ". A lease time must last until the unlock, and atMost until the commit. After the unlock,"
          + " the transaction has up to %d minutes".formatted(KeptLeases.KEEP_MAX.toMinutes());

  private final Map<LockId, Grant> grants = new HashMap<>();
  private final Set<Lease> requiredAtCommit = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Deque<Runnable> releases = new ArrayDeque<>();
  private volatile boolean ended;

  /** Whether a {@link CommitListener} has seen a transaction end since this one was suspended. */
  private boolean outcomeSeen;

  private KeptLocks() {}

  /** Creates an empty set and binds it to the thread until {@link #end}. */
  static KeptLocks open() {
    KeptLocks locks = new KeptLocks();
    HeldLocks.enter(locks);
    return locks;
  }

  /** The locks of the thread's current transaction, which must be open or running its callbacks. */
  public static KeptLocks ofCurrentTransaction() {
    CompletingTransaction completing = OpenTransactions.completing();
    // In a completion callback, call locks() even if its result is not returned. The call also
    // keeps the transaction's earlier locks from being released until Spring resets the connection.
    KeptLocks callbackLocks = completing == null ? null : completing.locks();
    return callbackLocks == null || ThreadTransaction.isOpen()
        ? ReleaseOnCompletion.findOrRegister()
        : callbackLocks;
  }

  /**
   * Like {@link #ofCurrentTransaction}, but null unless an open transaction already keeps locks.
   */
  static @Nullable KeptLocks findInOpenTransaction() {
    return HeldLocks.innermost(KeptLocks.class) != null && ThreadTransaction.isOpen()
        ? ReleaseOnCompletion.find()
        : null;
  }

  /** Called when one of the thread's transactions has ended. */
  static void onOutcomeSeen() {
    HeldLocks.scopes(KeptLocks.class).forEach(it -> it.outcomeSeen = true);
  }

  /**
   * Called before a method runs under these grants. Lets later calls in the current transaction
   * reenter them if {@code keep} is set.
   *
   * @param failOnLoss whether a lost lease is to fail the call and prevent the commit
   * @return the leases that a transaction keeps and that were checked for loss
   */
  public static List<Lease> handOver(Map<LockId, Grant> grants, boolean keep, boolean failOnLoss) {
    KeptLocks current = keep ? ofCurrentTransaction() : null;
    List<Lease> checked = new ArrayList<>();
    grants.forEach((key, grant) -> {
      // An asynchronous call releases its lock when its own work ends, so it cannot be kept.
      if (current != null && runningMethods(key).allMatch(it -> it.result() == ResultKind.VALUE)) {
        current.grants.putIfAbsent(key, grant);
      }
      // Fencing checks the leases of fenced methods and holds.
      if (failOnLoss
          && HeldLocks.isKept(key)
          && !FencedHolds.isFenced(key)
          && runningMethods(key).allMatch(it -> it.fenced() == null)) {
        checked.add(grant.lease());
      }
    });
    if (current != null) {
      current.requiredAtCommit.addAll(checked);
    }
    checked.forEach(CommitsUnderLock::requireHeld);
    return checked;
  }

  private static Stream<LockedMethod> runningMethods(LockId key) {
    return HeldLocks.holders(Hold.class, key).stream().map(Hold::method);
  }

  /**
   * Called when a call that has acquired a lease ends. If transactions keep one of its locks, the
   * outermost of them runs {@code release} when it ends, and this returns true.
   */
  public static boolean takeOver(LockedCall call, Lease lease, Runnable release) {
    List<LockId> keys = call.idsToAcquire();
    KeptLocks transaction = outermostHolder(keys);
    if (transaction == null) {
      return false;
    }
    transaction.releaseAtEnd(release);
    if (!call.keepsLocks()) {
      // A nested call has handed the lease to the transaction, but possibly only in part. Register
      // every member of a multi-lock, since the nested call may have used only one. Also request
      // the lease check at commit, which the nested call omits if it has onLost = LOG.
      Map<LockId, Grant> members = Hold.of(call, lease).grants();
      keys.forEach(key -> transaction.grants.computeIfAbsent(key, members::get));
      if (call.options().onLost() != OnLost.LOG && call.method().fenced() == null) {
        transaction.requireAtCommit(lease);
      }
      KeptLeases.afterUse(keys);
    }
    return true;
  }

  private static @Nullable KeptLocks outermostHolder(List<LockId> keys) {
    KeptLocks found = null;
    for (KeptLocks transaction : HeldLocks.scopes(KeptLocks.class)) {
      found = transaction.holdsAny(keys) ? transaction : found;
    }
    return found;
  }

  @Override
  public Map<LockId, Grant> grants() {
    return grants;
  }

  @Override
  public boolean hasEnded() {
    return ended;
  }

  /** Prevents the commit if the lease is lost by then. */
  public void requireAtCommit(Lease lease) {
    requiredAtCommit.add(lease);
  }

  @Override
  public void inherit(List<LockId> keys, PendingRelease release) {
    releaseAtEnd(() -> release.releaseUnused(keys));
  }

  public void releaseAtEnd(Runnable release) {
    releases.push(release);
  }

  /** Throws if a required lease is lost. It prefers one under which other work was committed. */
  void checkBeforeCommit() {
    for (Lease lease : requiredAtCommit) {
      if (!lease.isHeld() && !CommitsUnderLock.warning(lease).isEmpty()) {
        checkBeforeCommit(lease);
      }
    }
    requiredAtCommit.forEach(KeptLocks::checkBeforeCommit);
  }

  private static void checkBeforeCommit(Lease lease) {
    try {
      lease.requireRemaining(Duration.ZERO);
    } catch (LockLostException lost) {
      String message = lost.getMessage();
      if (CommitsUnderLock.isKnownLost(lease)) {
        // The lease's own message is meant for work that has yet to start.
        String leaseTime = LeaseTimes.sentence(lease, lost.lockName());
        String advice = leaseTime.isEmpty() ? "" : leaseTime + LEASE_TIME_ADVICE;
        message =
            "Lock '%s' was lost (%s) before the commit, so its transaction is rolled back%s"
                .formatted(lost.lockName(), lost.reason(), advice);
      }
      throw CommitsUnderLock.withMessage(
          lost, message, CommitsUnderLock.warningAfterRollback(lease));
    }
  }

  void end(boolean rolledBack) {
    ended = true;
    HeldLocks.exit(this);
    for (Runnable release : releases) {
      try {
        release.run();
      } catch (RuntimeException failure) {
        // Only log the failure: the transaction has already ended, and the remaining locks must
        // still be released.
        LOGGER.log(
            Level.WARNING,
            failure instanceof LockLostException lost && rolledBack
                ? "Lock '%s' was lost (%s), and its transaction was rolled back%s"
                    .formatted(lost.lockName(), lost.reason(), commitsUnder(lost.lockName()))
                : failure.getMessage());
      }
    }
  }

  private String commitsUnder(String lockName) {
    return Stream.concat(grants.values().stream().map(Grant::lease), requiredAtCommit.stream())
        .filter(lease ->
            lease.name().equals(lockName)
                || lease.members().stream().map(Lease::name).anyMatch(lockName::equals))
        .map(CommitsUnderLock::warningAfterRollback)
        .filter(warning -> !warning.isEmpty())
        .findFirst()
        .orElse("");
  }

  /**
   * Releases the locks in afterCompletion, which Spring calls even if the commit or another
   * synchronization has thrown.
   */
  private static final class ReleaseOnCompletion implements TransactionSynchronization {

    private final KeptLocks locks = open();

    /**
     * Set by {@link #beforeCompletion}. Stays false if an after-commit callback has registered this
     * object, because Spring is past that step by then.
     */
    private boolean registeredBeforeCompletion;

    static @Nullable KeptLocks find() {
      for (var synchronization : TransactionSynchronizationManager.getSynchronizations()) {
        if (synchronization instanceof ReleaseOnCompletion completion) {
          return completion.locks;
        }
      }
      return null;
    }

    static KeptLocks findOrRegister() {
      KeptLocks found = find();
      if (found != null) {
        return found;
      }
      ReleaseOnCompletion completion = new ReleaseOnCompletion();
      TransactionSynchronizationManager.registerSynchronization(completion);
      return completion.locks;
    }

    /**
     * Runs after the other synchronizations, so that the leases are checked as late as possible.
     */
    @Override
    public int getOrder() {
      return Ordered.LOWEST_PRECEDENCE;
    }

    @Override
    public void suspend() {
      locks.outcomeSeen = false;
    }

    /** Work with NOT_SUPPORTED, or of a manager that is not a bean, commits without a listener. */
    @Override
    public void resume() {
      if (!locks.outcomeSeen) {
        CommitsUnderLock.recordPossibleCommit();
      }
    }

    /** The only check if the manager is not a bean. Otherwise {@link CommitListener} repeats it. */
    @Override
    public void beforeCommit(boolean readOnly) {
      locks.checkBeforeCommit();
    }

    @Override
    public void beforeCompletion() {
      registeredBeforeCompletion = true;
    }

    @Override
    public void afterCompletion(int status) {
      Runnable end = () -> locks.end(status == STATUS_ROLLED_BACK);
      CompletingTransaction completing = OpenTransactions.completing();
      if (completing != null && completing.deferIfLocksAreKept(end)) {
        return;
      }
      end.run();
      if (completing == null && !registeredBeforeCompletion) {
        OpenTransactions.checkReleaseInCallback();
      }
    }
  }
}
