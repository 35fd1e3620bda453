package dev.holdfast.spring.fence;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.fence.call.CallOutcome;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.ThreadCalls;
import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.protocol.ReplicaWait;
import dev.holdfast.guard.fence.protocol.SystemClock;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.support.Steps;
import dev.holdfast.spring.support.ThreadTransaction;
import dev.holdfast.store.support.LeaseTimes;
import java.security.ProtectionDomain;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.transaction.TransactionException;

/**
 * One lease in a {@link ThreadFence}, for a method's call or a {@link FencedLease}. Confined to its
 * thread.
 *
 * <p>See {@code docs/internals/fencing.md} for the terms claim, proof, mark and guard row.
 */
final class MethodCall extends FencedCall {

  /** What a message says has lost the lock. */
  enum Subject {
    METHOD,
    /** Code that has yet to unlock. */
    HOLD,
    /** A partition's worker, which the method has only started. */
    WORKER
  }

  final ThreadFence thread;
  final Fencing.Setup setup;
  Subject subject = Subject.METHOD;

  MethodCall(
      ThreadFence thread,
      FencedMethod method,
      Lease lease,
      boolean exclusive,
      Duration maxWait,
      @Nullable MethodCall outer) {
    // Without an outer call, share the connections of the last call that joined a transaction that
    // is now suspended, because that call may use the same lock.
    super(
        method.method().place().knownName(),
        lease,
        method.store(),
        exclusive,
        maxWait,
        method.setup().fencer(),
        SystemClock.INSTANCE,
        outer,
        outer == null ? thread.lastJoined() : outer);
    this.thread = thread;
    this.setup = method.setup();
  }

  /** Only these calls fence a whole thread. */
  public static @Nullable MethodCall current() {
    return (MethodCall) ThreadCalls.method();
  }

  /** Checks the managers' proxies, and commits the writes of earlier completion callbacks. */
  void prepareManagers() {
    for (FencedManager manager : setup.managers()) {
      Fencing.run("Prepare the fenced call", () -> manager.prepare(this));
    }
  }

  /**
   * Ends what this call and the later ones of its chain have left open on their connections.
   *
   * @param keepsWrites whether uncommitted writes are left to fail at the application's own commit
   */
  void endConnections(boolean succeeded, boolean keepsWrites) {
    try (Steps steps = new Steps()) {
      for (TrackedConnection connection : connections.toList()) {
        FencedCall owner = connection.transaction().owner();
        FencedCall ended = owner != null && owner.callChain.includes(this) ? owner : this;
        boolean inCallback =
            setup.managers().stream().anyMatch(it -> connection.equals(it.completing()));
        if (!keepsWrites
            || inCallback
            || connection.transaction().end.uncommittedWriter() == null) {
          steps.run(() -> connection.callEnded(ended, inCallback, succeeded));
        }
      }
    }
  }

  @Override
  protected void beforeStatement(TrackedConnection connection) throws SQLException {
    for (Exclusion exclusion : thread.exclusions) {
      exclusion.beforeStatement(connection);
    }
  }

  @Override
  public RuntimeException reject(RuntimeException cause) {
    thread.markFailed();
    return super.reject(cause);
  }

  @Override
  protected boolean manages(TrackedConnection connection) throws SQLException {
    if (ThreadTransaction.isOpen()) {
      for (TransactionProtection open : thread.transactions) {
        FencedConnection bound = FencedManager.proxyIn(open.connection);
        if (bound != null && bound.tracked() == connection) {
          return true;
        }
      }
    }
    return false;
  }

  @Override
  protected ReplicaWait replicasOf(TrackedConnection reader) {
    return new Replication(this, reader);
  }

  @Override
  protected void recordBeside(TrackedConnection callers) throws SQLException {
    for (FencedManager manager : setup.managers()) {
      manager.proveInOwnTransaction(this, callers);
    }
    if (!isRecorded()
        && !lockRowsSuffice()
        && !callers.transaction().opener.locksGuardRowOf(this)) {
      // The call has no transaction of its own.
      ThreadCalls.runUnfenced(() -> Replication.recordOn(this, callers.source));
    }
  }

  @Override
  protected void warn(@Nullable String key, String message) {
    Reporter.relay(key, message);
  }

  @Override
  protected RuntimeException refusal(String reason) {
    return LockedMethod.unfenceable(methodName, reason);
  }

  @Override
  protected RuntimeException unchecked(String task, SQLException error) {
    return Fencing.translate(task, error);
  }

  @Override
  protected RuntimeException rejectAsIdle(Duration timeout, SQLException cause) {
    return reject(
        new DataAccessResourceFailureException(
            ("The database has rolled back a transaction of %s, which was idle for more than %s."
                    + " Move slow work out of the transaction, or raise holdfast.fencing.idle-timeout")
                .formatted(methodName, DurationText.of(timeout)),
            cause));
  }

  @Override
  protected RuntimeException toCallerException(RuntimeException cause) {
    boolean propagatesUnwrapped =
        cause instanceof LockedDeclarationException
            || cause instanceof DataAccessException
            || (cause instanceof LockNotAcquiredException && !wholeOutcome().mayHaveCommitted());
    return propagatesUnwrapped ? cause : lossException(lease.name(), cause);
  }

  /**
   * Creates the exception for a lost lock. Its type depends on whether the outermost call may have
   * committed anything, because that call's caller may use the type to decide whether to retry.
   */
  private RuntimeException lossException(String lockName, Throwable cause) {
    return lossException(lockName, cause, LeaseTimes.clauseOf(cause));
  }

  private RuntimeException lossException(
      String lockName, Throwable cause, Optional<String> leaseTime) {
    CallOutcome whole = wholeOutcome();
    String loser =
        leaseTime
            .map(clause -> subjectOfLoss().replaceFirst(",$", "") + ", after the " + clause + ",")
            .orElseGet(this::subjectOfLoss);
    return whole.mayHaveCommitted()
        ? new PartialCommitException(loser, lockName, store, cause)
        : new FencedRollbackException(loser, lockName, store, cause, whole.describeRollback());
  }

  private String subjectOfLoss() {
    return switch (subject) {
      case METHOD -> methodName;
      // The thread may be running a later task, if this code has never unlocked.
      case HOLD -> methodName + ", which has not unlocked,";
      case WORKER -> "A partition's worker, started by " + methodName + ",";
    };
  }

  /** Returns the exception to throw to the caller of a method that has failed. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  Throwable translateFailure(Throwable failure, Class<?> declaringClass) {
    RuntimeException rejection = rejection();
    if (rejection == null && failure instanceof Exception) {
      try {
        requireFreshReads();
      } catch (RuntimeException stale) {
        // The method may have failed only because of what it read.
        stale.addSuppressed(failure);
        return stale;
      }
    }
    if (failure instanceof FencedRollbackException inner && outcome.mayHaveCommitted()) {
      return lossException(
          inner.lockName(), Objects.requireNonNull(inner.getCause()), LeaseTimes.clauseOf(inner));
    }
    if (failure instanceof FencedRollbackException early
        && rejection != null
        && early.getCause() == rejection) {
      // It was created before the rollback.
      RuntimeException current = toCallerException(rejection);
      Stream.of(early.getSuppressed()).forEach(current::addSuppressed);
      return current;
    }
    // This call may already have committed, so replace the exception. The caller would take a
    // LockNotAcquiredException to mean that nothing was committed.
    if (failure instanceof LockNotAcquiredException busy && outcome.mayHaveCommitted()) {
      return lossException(busy.lockName(), busy);
    }
    if (isFromDataAccess(failure, declaringClass)) {
      // A library may have wrapped a rejection, or replaced it with that of a failed rollback.
      RuntimeException rejected = firstRejection();
      if (rejected != null) {
        return rejected;
      }
      // If the lease is no longer held, report the failure as a lost lock. Its likely cause is that
      // the database ended the session while this process was paused.
      if (!outcome.mayHaveCommitted() && !lease.isHeld()) {
        return lossException(
            lease.name(), failure, LeaseTimes.expired(lease, lease.name()).map(LeaseTimes::clause));
      }
    }
    return failure;
  }

  /** The application has chosen an exception that is checked, or that it defines or creates. */
  private boolean isFromDataAccess(Throwable failure, Class<?> declaringClass) {
    if (failure instanceof SQLException || isOfDataAccessApi(failure)) {
      return true;
    }
    return failure instanceof RuntimeException
        && !(failure instanceof HoldfastException || failure instanceof LockLostException)
        && !isApplications(failure, declaringClass)
        && causes(failure)
            .anyMatch(cause ->
                cause instanceof SQLException || isOfDataAccessApi(cause) || isRejection(cause));
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private static boolean isApplications(Throwable failure, Class<?> declaringClass) {
    ProtectionDomain application = declaringClass.getProtectionDomain();
    StackTraceElement[] trace = failure.getStackTrace();
    try {
      return failure.getClass().getProtectionDomain() == application
          || (trace.length > 0
              && Class.forName(trace[0].getClassName(), false, declaringClass.getClassLoader())
                      .getProtectionDomain()
                  == application);
    } catch (ClassNotFoundException foreign) {
      return false;
    }
  }

  private static boolean isOfDataAccessApi(Throwable failure) {
    // JPA is optional.
    return failure instanceof DataAccessException
        || failure instanceof TransactionException
        || Stream.<Class<?>>iterate(failure.getClass(), Objects::nonNull, Class::getSuperclass)
            .anyMatch(it -> it.getName().equals("jakarta.persistence.PersistenceException"));
  }
}
