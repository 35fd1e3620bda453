package dev.holdfast.guard.jdbc;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.fence.call.CallOutcome;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.protocol.CallClock;
import dev.holdfast.guard.fence.protocol.Fencer;
import dev.holdfast.guard.fence.protocol.ReplicaWait;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.sql.SqlDialect;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * One lease of a {@code FencedDatabase} call, and the exceptions of that API. Used by one thread at
 * a time.
 */
final class PlainCall extends FencedCall {

  /** Carries an SQL error through code that could catch it and continue. */
  private static final class CheckFailedException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final SQLException error;

    CheckFailedException(String task, SQLException error) {
      super(task, error);
      this.error = error;
    }
  }

  private static final Logger LOGGER = System.getLogger(FencedDatabase.class.getName());
  private static final int MAX_WARNINGS = 1_000;
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  /**
   * The SQLStates with which a server refuses a commit: a conflict, or a deferred constraint or
   * trigger.
   */
  private static final List<String> REFUSED_COMMIT = List.of("22", "23", "40001", "40P01", "P0");

  PlainCall(
      Lease lease, Duration maxWait, Fencer fencer, CallClock clock, @Nullable FencedCall outer) {
    super(
        "A FencedDatabase call",
        lease,
        lease instanceof StoreLease known ? known.storeAddress() : "",
        !(lease instanceof StoreLease known) || known.isExclusive(),
        maxWait,
        fencer,
        clock,
        outer,
        outer);
  }

  /**
   * Throws the exception for a call that has failed and rolled back, unless that is the failure
   * itself.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void explain(Exception failure, boolean workReturned) throws SQLException {
    RuntimeException report = firstRejection();
    if (report == null && isFromDatabase(failure)) {
      // The database has probably ended the session while this process was paused.
      report =
          callChain.stream()
              .filter(it -> !it.lease.isHeld())
              .findFirst()
              .map(it -> lost(it.lease.name(), failure))
              .orElse(null);
    }
    // The caller would take these to mean that nothing was committed.
    if (report == null
        && outcome.mayHaveCommitted()
        && (workReturned
            || failure instanceof LockNotAcquiredException
            || failure instanceof RolledBackException)) {
      report = lost(lease.name(), failure);
    }
    if (report instanceof CheckFailedException check) {
      throw check.error;
    }
    if (report != null) {
      if (report.getClass() != failure.getClass()
          && causes(failure).noneMatch(report::equals)
          && report.getCause() != failure) {
        report.addSuppressed(failure);
      }
      throw report;
    }
  }

  private static boolean isFromDatabase(Throwable failure) {
    return !(failure instanceof HoldfastException)
        && causes(failure).anyMatch(SQLException.class::isInstance);
  }

  @Override
  protected RuntimeException toCallerException(RuntimeException cause) {
    boolean isNoLoss =
        cause instanceof LockNotAcquiredException
            || cause instanceof IllegalStateException
            || (cause instanceof CheckFailedException && lease.isHeld());
    return cause instanceof CommitUnknownException
            || (isNoLoss && !wholeOutcome().mayHaveCommitted())
        ? cause
        : lost(lease.name(), cause instanceof CheckFailedException check ? check.error : cause);
  }

  /** The type describes the outermost call, whose caller decides whether to retry. */
  private RuntimeException lost(String lockName, Exception cause) {
    CallOutcome whole = wholeOutcome();
    String subject = "%s under lock '%s'".formatted(methodName, lockName);
    if (whole.mayHaveCommitted()) {
      return new PartlyCommittedException(
          subject
              + " failed after some of its writes may have been committed. They and its other"
              + " effects are not undone; retry only if they are idempotent",
          lockName,
          store,
          cause);
    }
    return new RolledBackException(
        ("%s lost that lock. %s. Effects outside its connection are not undone; retry the call"
                + " only if they can be repeated")
            .formatted(subject, whole.describeRollback()),
        lockName,
        store,
        cause);
  }

  @Override
  protected void commitFailed(Exception failure) {
    if (failure instanceof SQLException error
        && REFUSED_COMMIT.stream().anyMatch(state -> SqlDialect.hasState(error, state))) {
      callChain.forEach(call -> call.outcome.commitRefused());
      return;
    }
    throw reject(
        new CommitUnknownException(
            ("The database has not confirmed a commit under lock '%s', which may have taken effect."
                    + " Read the data under the lock before you retry")
                .formatted(lease.name()),
            lease.name(),
            store,
            failure));
  }

  @Override
  protected RuntimeException refusal(String reason) {
    return new IllegalStateException(
        "%s under lock '%s' cannot be fenced: %s".formatted(methodName, lease.name(), reason));
  }

  @Override
  protected RuntimeException unchecked(String task, SQLException error) {
    return new CheckFailedException(task, error);
  }

  @Override
  protected RuntimeException rejectAsIdle(Duration timeout, SQLException cause) {
    String message =
        ("The database has ended a fenced transaction that was idle for more than %s. Move slow work"
                + " out of it, or use FencedDatabase.withIdleTimeout")
            .formatted(DurationText.of(timeout));
    return reject(unchecked(message, new SQLException(message, cause.getSQLState(), cause)));
  }

  @Override
  protected void warn(@Nullable String key, String message) {
    if (key == null || (WARNED.size() < MAX_WARNINGS && WARNED.add(key))) {
      LOGGER.log(Level.WARNING, message);
    }
  }

  /** A nested call may have another view of the same lease. */
  @Override
  protected boolean isFencedBy(FencedCall owner) {
    return super.isFencedBy(owner)
        || owner.callChain.stream().anyMatch(it -> it.lease.name().equals(lease.name()));
  }

  @Override
  protected boolean manages(TrackedConnection connection) {
    return true;
  }

  @Override
  protected ReplicaWait replicasOf(TrackedConnection reader) {
    return new ReplicaWait(this);
  }

  @Override
  protected void recordBeside(TrackedConnection callers) {
    throw rejectAsUnfenceable(PlainTransaction.NOT_OWN, null);
  }
}
