package dev.holdfast.spring.held;

import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.fence.lease.GuardedLease;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.fence.TransactionConnections;
import dev.holdfast.spring.report.Reporter.Finding;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.spring.support.Libraries;
import dev.holdfast.spring.support.ThreadTransaction;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Protects the JDBC work under one {@link HeldLock} that is not fenced, and keeps the lock for the
 * transactions that may have written under it. Confined to the lock's thread, except where it says
 * otherwise. This class loads without spring-tx.
 */
final class LockGuard extends GuardedLease {
  private final ThreadLocks table;
  final HeldLock lock;
  private final Thread thread = Thread.currentThread();

  /** The first call that has used the lock without a fence. */
  private final LockedCall call;

  private final long sinceNanos = System.nanoTime();

  private Policy policy;

  /** Whether the holds protect no further work, because they may never be unlocked. */
  boolean dismissed;

  /** Whether the rest of the transaction that keeps the lock is the code that uses it. */
  boolean isUsedByTransaction;

  boolean sawStatement;

  /** Whether a call under the lock may have left work to a commit callback or a flush. */
  boolean hasDeferredWrite;

  /** The outermost Spring transaction that may have written under the lock. */
  private @Nullable LockedTransaction writer;

  /** The name of the last transaction that has read an old snapshot under it. */
  private String reader = "";

  // These three are guarded by this, because another thread may end a connection's transaction.
  /** The connections that have uncommitted writes under the lock. */
  private int openWrites;

  /** Whether no code uses the lock any more, and it waits for those. */
  private boolean awaitsConnections;

  /** Whether another thread has ended the last of them, and has released the lease. */
  private boolean abandoned;

  LockGuard(ThreadLocks table, HeldLock lock, LockedCall call, Policy policy) {
    super(lock.lease, call.commitWait());
    this.table = table;
    this.lock = lock;
    this.call = call;
    this.policy = policy;
  }

  /** Called whenever a call or a hold begins to use the lock. */
  void use(Policy wanted) {
    policy = policy == Policy.OPTIONAL ? wanted : policy;
    dismissed = false;
    table.guards.add(this);
  }

  /** Hands the lock to the transactions that may have written, once no code uses it. */
  void afterUse() {
    if (lock.isInUse()) {
      return;
    }
    LockedTransaction open = hasWriter() ? writer : null;
    writer = null;
    boolean keeps = lock.keepable && lock.release != null && call.keepsWrites();
    if (keeps && lease.isHeld()) {
      if (open != null) {
        open.keep(lock, policy != Policy.OPTIONAL);
        if (call.options().release() == Release.DEFAULT) {
          KeptByWrites.add(lock);
        }
      }
      synchronized (this) {
        awaitsConnections = openWrites > 0;
      }
    } else if (keeps && open != null && policy == Policy.REQUIRED && !lock.isFenced()) {
      open.kept().require(lock);
    } else if (!call.keepsWrites() && open != null && releasesEarlyBySetting()) {
      var finding = new Finding(Warning.EARLY_RELEASE, call.method().methodName(), List.of());
      open.findings(call.reporter()).add(finding);
    } else if (!lock.keepable && call.keepsWrites() && hasWrittenInCallersTransaction()) {
      var finding =
          new Finding(Warning.WRITES_BEFORE_FUTURE, call.method().methodName(), List.of());
      LockedTransaction.of(table).findings(call.reporter()).add(finding);
    }
  }

  private boolean hasWrittenInCallersTransaction() {
    return call.method().result() == ResultKind.STAGE
        && call.method().expectsCommitBeforeRelease()
        && ThreadTransaction.isOpen()
        && Libraries.SPRING_JDBC
        && TransactionConnections.haveWorkSince(sinceNanos);
  }

  /** Unlike a method's own {@code release}, the application's default says nothing about it. */
  private boolean releasesEarlyBySetting() {
    return lock.release != null
        && lock.transaction == null
        && call.method().expectsCommitBeforeRelease();
  }

  /** Called if code under the lock has left work to the thread's transaction. */
  void markWriter() {
    if (table.canKeep()) {
      writer = LockedTransaction.of(table).orIfOuter(hasWriter() ? writer : null);
    }
  }

  boolean hasWriter() {
    return writer != null && !writer.hasEnded();
  }

  synchronized boolean awaitsConnections() {
    return awaitsConnections;
  }

  synchronized boolean isAbandoned() {
    return abandoned;
  }

  /** Called when code reenters the lock. From now on, only its own thread releases it. */
  synchronized void reclaim() {
    awaitsConnections = false;
  }

  /** Whether a further call must find the lock busy, as it would after the release. */
  boolean hasMinimumHoldLeft() {
    Duration atLeast = call.options().atLeast().orElse(Duration.ZERO);
    return !call.keepsLocks()
        && lock.isOnlyKept()
        && Duration.ofNanos(System.nanoTime() - sinceNanos).compareTo(atLeast) < 0;
  }

  @Override
  protected Policy policy() {
    return policy;
  }

  @Override
  protected boolean hasLeaseTimeEnded() {
    return CommitsUnderLock.hasLeaseTimeEnded(lease);
  }

  @Override
  protected boolean applies() {
    return !lock.isFenced()
        && (isInUse() || (lock.transaction != null && lock.transaction.isCurrent()))
        && !(policy == Policy.MAY_EXPIRE && hasLeaseTimeEnded());
  }

  @Override
  protected boolean isInUse() {
    return lock.calls > 0
        || (isUsedByTransaction && lock.transaction != null)
        || (!dismissed && !lock.holds.isEmpty() && table.heldByTasks.contains(lock));
  }

  @Override
  protected void onStatement(boolean inTransaction) {
    sawStatement = true;
    // JPA may flush only after a helper has suspended the transaction to unlock.
    if (inTransaction && !lock.holds.isEmpty() && !ThreadTransaction.isReadOnly()) {
      markWriter();
    }
  }

  /** Under a read lock, a function is rarely meant to write, and the write lock may follow. */
  @Override
  protected void onPossibleWrite() {
    if (lock.exclusive) {
      markWriter();
    }
  }

  @Override
  protected void onWrite() {
    markWriter();
    synchronized (this) {
      openWrites++;
    }
  }

  @Override
  protected void onWriteEnded() {
    synchronized (this) {
      if (--openWrites > 0 || !awaitsConnections) {
        return;
      }
      awaitsConnections = false;
      if (!isOwnThread()) {
        abandoned = lock.release != null;
        if (lock.release != null) {
          var _ = lock.release.releaseAsync(lock.release.lease(), null);
        }
        return;
      }
    }
    KeptLocks.settleAfterTransaction(table, List.of(lock), /* rolledBack= */ false);
  }

  @Override
  protected void onCommit() {
    // The listener of a Spring transaction knows its outcome.
    if (isOwnThread() && (table.transaction == null || !table.transaction.isCommitting())) {
      CommitsUnderLock.recordPossibleCommit();
    }
  }

  @Override
  protected RuntimeException reject(LockLostException lost) {
    if (isOwnThread()) {
      table.holdGuards.afterRejection();
    }
    return report(CommitsUnderLock.explainRejectedWrite(lost, lease));
  }

  @Override
  protected RuntimeException rejectAsBusy(Duration waited) {
    String name = lease.name();
    String store = lock.id.client().store();
    String message =
        ("Lock '%s' could not be used within %s: another holder's transaction has the database's"
                + " lock for it. That holder may be paused, or its transaction has outlasted its lease time")
            .formatted(name, DurationText.of(waited));
    var busy = new LockNotAcquiredException(message, name, store, null);
    // The caller would take a busy lock to mean that nothing was committed, and retry.
    return report(
        CommitsUnderLock.warning(lease).isEmpty()
            ? busy
            : new PartialCommitException(call.method().methodName(), name, store, busy));
  }

  private boolean isOwnThread() {
    return Thread.currentThread().equals(thread);
  }

  private RuntimeException report(RuntimeException failure) {
    return isOwnThread() ? table.onRejected(failure) : failure;
  }

  @Override
  protected boolean allowsOldSnapshot() {
    reader = ThreadTransaction.isActive() ? ThreadTransaction.name() : "";
    return call.reporter().isExempt(call.method().methodName(), reader);
  }

  @Override
  protected @Nullable RuntimeException refuseOldSnapshot() {
    if (Caller.isTestFramework()) {
      return null;
    }
    var finding =
        new Finding(Warning.OLD_SNAPSHOT_WRITE, call.method().methodName(), List.of(lease.name()));
    return report(call.reporter().refusal(finding, reader));
  }
}
