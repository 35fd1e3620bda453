package dev.holdfast.spring.held;

import dev.holdfast.LockLostException;
import dev.holdfast.spring.fence.FencedManager;
import dev.holdfast.spring.fence.TransactionProtection;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.support.ThreadTransaction;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * One Spring transaction of a thread: its phase, the locks that it keeps, and the check before its
 * commit. The manager's {@link TransactionListener} creates it. For a manager that is not a bean,
 * the first lock does, and only the synchronization's callbacks arrive.
 *
 * <p>Confined to the thread, except that a JTA server may end it on another. Needs spring-tx.
 */
final class LockedTransaction implements TransactionSynchronization, PriorityOrdered {

  enum Phase {
    OPEN,
    /** It runs the callbacks before its commit or rollback. A lock can still join it. */
    ENDING,
    /** The check has run, and the database commits. */
    COMMITTING,
    /** It runs its after-commit callbacks. */
    COMMITTED,
    /** It runs its after-completion callbacks, and accepts no further ones. */
    COMPLETED
  }

  private final ThreadLocks table;
  private final Thread thread = Thread.currentThread();
  private final @Nullable LockedTransaction outer;
  private final int depth;
  private Phase phase = Phase.OPEN;
  private boolean suspended;
  private boolean hasStoredWork;
  private volatile boolean endedElsewhere;

  /** Null until a listener has seen the transaction. */
  private @Nullable DefaultTransactionStatus status;

  private boolean seenFromItsBegin;
  private BooleanSupplier showsStatements = () -> false;

  /** Null unless one of Spring's JDBC managers runs it. */
  private @Nullable ConnectionReset reset;

  // Each is null until it is needed, because most transactions have no lock.
  private @Nullable KeptLocks kept;
  private @Nullable LastSteps lastSteps;
  private @Nullable TransactionProtection protection;
  private @Nullable TransactionFindings findings;

  /** Whether a listener has seen another transaction since this one was suspended. */
  private boolean sawInnerTransaction;

  /** The failure of a check inside JPA's commit, which wraps it. */
  private @Nullable RuntimeException wrappedFailure;

  private LockedTransaction(ThreadLocks table) {
    this.table = table;
    this.outer = table.transaction;
    this.depth = outer == null ? 0 : outer.depth + 1;
    // A completion callback may have joined the completed transaction.
    this.reset = outer != null && outer.hasPendingReset() ? outer.reset : null;
    TransactionSynchronizationManager.registerSynchronization(this);
    table.transaction = this;
    table.bind();
  }

  /**
   * The thread's transaction, which must be able to {@linkplain ThreadLocks#canKeep keep} locks.
   */
  static LockedTransaction of(ThreadLocks table) {
    LockedTransaction last = table.transaction;
    // A completion callback can begin a transaction without suspending the completed one.
    return last == null
            || last.suspended
            || (last.phase == Phase.COMPLETED && ThreadTransaction.isOpen())
        ? new LockedTransaction(table)
        : last;
  }

  /** The object of a transaction that a listener has seen; null if it has none. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  static @Nullable LockedTransaction of(ThreadLocks table, TransactionExecution execution) {
    LockedTransaction found = table.transaction;
    while (found != null && found.status != execution) {
      found = found.outer;
    }
    return found;
  }

  static void beforeBegin(ThreadLocks table) {
    for (LockedTransaction open = table.transaction; open != null; open = open.outer) {
      open.sawInnerTransaction = true;
    }
  }

  /** Throws if the transaction cannot be fenced. The caller must then roll it back. */
  static void afterBegin(
      ThreadLocks table,
      DefaultTransactionStatus status,
      @Nullable FencedManager manager,
      BooleanSupplier showsStatements) {
    LockedTransaction begun = new LockedTransaction(table);
    begun.status = status;
    begun.seenFromItsBegin = true;
    begun.showsStatements = showsStatements;
    if (table.fence != null && table.fence.get() != null) {
      begun.protection = new TransactionProtection(table.fence, /* begunUnderCalls= */ true);
      if (manager != null) {
        begun.protection.afterBegin(manager, status);
      }
    }
  }

  /** Null if it is too late to join. A lock's statements then begin a new database transaction. */
  @Nullable TransactionProtection joinable() {
    if (phase.compareTo(Phase.ENDING) > 0) {
      return null;
    }
    if (protection == null) {
      protection = new TransactionProtection(table.fence(), !seenFromItsBegin);
    }
    return protection;
  }

  /** Whether this or an enclosing transaction will resume later. */
  boolean hasSuspendedWork() {
    return suspended || outer != null;
  }

  /** Whether its statements and its commit are known to pass a connection's proxy. */
  boolean showsStatements() {
    return showsStatements.getAsBoolean();
  }

  /** Whether the thread's statements are its own. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  boolean isCurrent() {
    return table.transaction == this && !suspended;
  }

  boolean isCommitting() {
    return phase == Phase.COMMITTING && !suspended;
  }

  /** Whether it is too late to {@link #keep} a lock. */
  boolean hasEnded() {
    return isOver() || (phase == Phase.COMPLETED && !hasPendingReset());
  }

  void onRejected(RuntimeException failure) {
    if (isCommitting()) {
      wrappedFailure = failure;
    }
  }

  /** Whether a check has prevented the commit, which then cannot have stored anything. */
  boolean wasRejected() {
    return wrappedFailure != null;
  }

  /** Whichever of the two ends last. */
  LockedTransaction orIfOuter(@Nullable LockedTransaction other) {
    return other != null && other.depth < depth ? other : this;
  }

  /** Keeps the lock until the end. If it is required, its loss prevents the commit. */
  void keep(HeldLock lock, boolean required) {
    if (hasPendingReset()) {
      Objects.requireNonNull(reset).releaseAfterwards(kept());
    }
    if (lock.keepable) {
      kept().add(lock);
      // The fence checks its own leases.
      if (required && !lock.isFenced()) {
        kept().require(lock);
      }
    }
  }

  /** A transaction that has begun under a fenced lock keeps it, even if an inner one unlocks. */
  static void keepIfBegunUnder(ThreadLocks table, HeldLock lock) {
    var _ = table.joinable(); // A manager that is not a bean has begun its transaction unseen.
    for (LockedTransaction open = table.transaction; open != null; open = open.outer) {
      if (open.protection != null && open.protection.hasBegunUnder(lock.lease)) {
        open.kept().add(lock);
      }
    }
  }

  KeptLocks kept() {
    if (kept == null) {
      kept = new KeptLocks(table, this);
      registerLastSteps();
    }
    return kept;
  }

  private void registerLastSteps() {
    if (kept != null && lastSteps == null && !suspended && phase != Phase.COMPLETED) {
      lastSteps = new LastSteps(kept);
      TransactionSynchronizationManager.registerSynchronization(lastSteps);
    }
  }

  /** Collects the warnings that count only if this transaction commits. */
  TransactionFindings findings(Reporter reporter) {
    if (findings == null) {
      findings = new TransactionFindings(reporter);
      var _ = kept();
    }
    return findings;
  }

  /** The reporter of the client that has locked in this transaction, if any has. */
  Reporter reporter() {
    return findings == null ? Reporter.LOG_ONLY : findings.reporter;
  }

  boolean mayStillCommit() {
    return phase == Phase.OPEN && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
  }

  /** Whether it runs completion callbacks, whose writes Spring commits when it resets. */
  boolean hasPendingReset() {
    return reset != null && reset.isPending();
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void suspend() {
    if (protection != null) {
      protection.onSuspend();
    }
    suspended = true;
    sawInnerTransaction = false;
  }

  /** Work with NOT_SUPPORTED, or of a manager that is not a bean, commits without a listener. */
  @Override
  public void resume() {
    suspended = false;
    registerLastSteps();
    if (!sawInnerTransaction && kept != null) {
      CommitsUnderLock.recordPossibleCommit();
    }
    if (findings != null) {
      findings.onResume();
    }
    if (table.fence != null && table.fence.get() != null && joinable() != null) {
      Objects.requireNonNull(protection).onResume(!sawInnerTransaction);
    }
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    if (protection != null) {
      protection.throwIfRefused();
    }
  }

  @Override
  public void beforeCompletion() {
    phase = Phase.ENDING;
  }

  /** Called after {@link #beforeCompletion}, when the manager is about to commit or roll back. */
  void beforeEnd(DefaultTransactionStatus ending, @Nullable ConnectionReset pending) {
    status = ending;
    reset = pending;
    phase = Phase.COMMITTING;
  }

  void beforeRollback() {
    if (protection != null) {
      protection.beforeRollback();
    }
  }

  /**
   * The one check before the commit. It must not throw a {@code TransactionException}, because
   * Spring would then skip the rollback.
   *
   * @param afterFlush repeats a check after the flush inside JPA's commit, which can wait for a row
   */
  void checkCommit(DefaultTransactionStatus committing, Consumer<Runnable> afterFlush) {
    KeptLocks locks = kept;
    if (locks != null && locks.requiresAny()) {
      locks.check();
      afterFlush.accept(() -> {
        try {
          locks.check();
        } catch (LockLostException lost) {
          wrappedFailure = lost;
          throw lost;
        }
      });
    }
    if (!table.guards.isEmpty()
        && !committing.isReadOnly()
        && !committing.isRollbackOnly()
        && !showsStatements.getAsBoolean()) {
      table.guards.verify();
    }
    if (protection != null && !committing.isRollbackOnly()) {
      protection.checkCommit(committing);
    }
  }

  @Override
  public void afterCommit() {
    phase = Phase.COMMITTED;
    hasStoredWork = status != null && !status.isReadOnly();
    if (hasStoredWork) {
      CommitsUnderLock.recordCommit();
    }
    if (protection != null) {
      protection.end();
      if (kept != null) {
        kept.resumeFences(protection);
      }
    }
    stopExtensions();
  }

  private void stopExtensions() {
    if (kept != null && hasStoredWork) {
      kept.stopExtensions();
    }
  }

  @Override
  public void afterCompletion(int outcome) {
    if (!Thread.currentThread().equals(thread)) {
      endedElsewhere = true;
      return;
    }
    phase = Phase.COMPLETED;
    try {
      if (protection != null) {
        // The later callbacks must not be fenced by a lock that is about to be released.
        protection.end();
        Optional.ofNullable(kept).ifPresent(KeptLocks::endFences);
        stopExtensions();
      }
    } finally {
      if (status == null) {
        remove();
      }
    }
  }

  /** Throws the lock's own exception in place of a failure of the commit or rollback. */
  void explainFailure(boolean failed) {
    if (wrappedFailure != null) {
      throw wrappedFailure;
    }
    if (failed && protection != null) {
      protection.explainFailure();
    }
  }

  /** Whether it has ended without a callback on this thread, as when another listener throws. */
  boolean isOver() {
    return endedElsewhere || (status != null && status.isCompleted());
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void remove() {
    if (table.transaction == this) {
      table.transaction = outer;
    }
    if (endedElsewhere && protection != null) {
      protection.end();
    }
    if (endedElsewhere && kept != null) {
      kept.release(/* rolledBack= */ false);
    }
    table.bind();
  }

  /** Runs after the callbacks that were registered before the transaction's first lock. */
  private final class LastSteps implements TransactionSynchronization {
    private final KeptLocks locks;

    LastSteps(KeptLocks locks) {
      this.locks = locks;
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      if (findings != null) {
        findings.report(/* committed= */ false);
      }
      if (status == null) {
        locks.check(); // No listener may follow.
      }
    }

    @Override
    public void afterCommit() {
      if (findings != null) {
        findings.report(/* committed= */ true);
      }
    }

    @Override
    public void afterCompletion(int outcome) {
      if (endedElsewhere) {
        locks.abort();
      } else if (reset != null && reset.isAwaited()) {
        reset.releaseAfterwards(locks);
      } else {
        locks.release(outcome == STATUS_ROLLED_BACK);
      }
    }
  }
}
