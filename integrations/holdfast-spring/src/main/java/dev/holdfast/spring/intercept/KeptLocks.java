package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.intercept.HeldLocks.Grant;
import dev.holdfast.spring.intercept.HeldLocks.LockId;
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
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The locks that one Spring transaction keeps until it ends. Confined to its thread, except that a
 * JTA server may end the transaction on another. This class loads without spring-tx.
 */
final class KeptLocks {

  private static final Logger LOGGER = System.getLogger(KeptLocks.class.getName());

  /** The locks of the thread's current and suspended transactions, outermost first. */
  private static final ThreadLocal<@Nullable List<KeptLocks>> OPEN = new ThreadLocal<>();

  private final Map<LockId, Grant> grants = new HashMap<>();
  private final Set<Lease> requiredAtCommit = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Deque<Runnable> releases = new ArrayDeque<>();
  private volatile boolean ended;

  private KeptLocks() {}

  /** Creates an empty set and binds it to the thread until {@link #end}. */
  static KeptLocks open() {
    KeptLocks locks = new KeptLocks();
    List<KeptLocks> open = new ArrayList<>(all());
    open.add(locks);
    OPEN.set(open);
    return locks;
  }

  /** The locks of the thread's current transaction, which must be open or running its callbacks. */
  static KeptLocks ofCurrentTransaction() {
    CompletingTransaction completing = OpenTransactions.completing();
    // In a completion callback, call locks() even if its result is not returned. The call also
    // keeps the transaction's earlier locks from being released until Spring resets the connection.
    KeptLocks callbackLocks = completing == null ? null : completing.locks();
    return callbackLocks == null || OpenTransactions.isOpen()
        ? ReleaseOnCompletion.findOrRegister()
        : callbackLocks;
  }

  /** The outermost of the thread's transactions that keeps one of these locks. */
  static @Nullable KeptLocks findKeepingTransaction(List<LockId> keys) {
    for (KeptLocks transaction : all()) {
      if (keys.stream().anyMatch(transaction.grants::containsKey)) {
        return transaction;
      }
    }
    return null;
  }

  static @Nullable Grant find(LockId key) {
    KeptLocks transaction = findKeepingTransaction(List.of(key));
    return transaction == null ? null : transaction.grants.get(key);
  }

  static boolean isAnyKept() {
    return !all().isEmpty();
  }

  private static List<KeptLocks> all() {
    List<KeptLocks> open = OPEN.get();
    if (open == null) {
      return List.of();
    }
    open.removeIf(transaction -> transaction.ended);
    if (open.isEmpty()) {
      OPEN.remove();
    }
    return open;
  }

  /** Lets later calls on this thread reenter the lock. */
  void keep(LockId key, Grant grant) {
    grants.putIfAbsent(key, grant);
  }

  /** Prevents the commit if the lease is lost by then. */
  void requireAtCommit(Lease lease) {
    requiredAtCommit.add(lease);
  }

  void releaseAtEnd(Runnable release) {
    releases.push(release);
  }

  void end(boolean rolledBack) {
    ended = true;
    // Called for its side effect: all() removes ended sets, including this one, from the thread.
    List<KeptLocks> unused = all();
    for (Runnable release : releases) {
      try {
        release.run();
      } catch (RuntimeException failure) {
        // Only log the failure: the transaction has already ended, and the remaining locks must
        // still be released.
        LOGGER.log(
            Level.WARNING,
            failure instanceof LockLostException lost && rolledBack
                ? "Lock '%s' was lost (%s), and its transaction was rolled back"
                    .formatted(lost.lockName(), lost.reason())
                : failure.getMessage());
      }
    }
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

    static KeptLocks findOrRegister() {
      for (var synchronization : TransactionSynchronizationManager.getSynchronizations()) {
        if (synchronization instanceof ReleaseOnCompletion completion) {
          return completion.locks;
        }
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
    public void beforeCommit(boolean readOnly) {
      locks.requiredAtCommit.forEach(lease -> lease.requireRemaining(Duration.ZERO));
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
