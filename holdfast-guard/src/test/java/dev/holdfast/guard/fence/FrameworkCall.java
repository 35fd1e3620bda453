package dev.holdfast.guard.fence;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.ThreadCalls;
import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.protocol.CallClock;
import dev.holdfast.guard.fence.protocol.Fencer;
import dev.holdfast.guard.fence.protocol.ReplicaWait;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.guard.jdbc.PartlyCommittedException;
import dev.holdfast.guard.jdbc.RolledBackException;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.sql.SqlReset;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A call that fences every connection on its thread, as that of a Spring method does. It reaches
 * the parts of the fence that {@code FencedDatabase} does not use. Its waits take virtual time.
 */
final class FrameworkCall extends FencedCall {

  /** Time passes only in a pause, during which a test can let a replica catch up. */
  static final class VirtualClock implements CallClock {
    Runnable duringPause = () -> {};
    private long nanos;

    @Override
    public long nanos() {
      return nanos;
    }

    @Override
    public void sleep(long millis) throws InterruptedException {
      nanos += TimeUnit.MILLISECONDS.toNanos(millis);
      duringPause.run();
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }

  /** Makes the call use the primary, when a possible replica needs that. */
  SqlAction visitPrimary = () -> {};

  FrameworkCall(Lease lease, Duration maxWait, Fencer fencer, CallClock clock, FencedCall outer) {
    this(lease, ((StoreLease) lease).isExclusive(), maxWait, fencer, clock, outer, outer);
  }

  FrameworkCall(
      Lease lease,
      boolean exclusive,
      Duration maxWait,
      Fencer fencer,
      CallClock clock,
      FencedCall outer,
      FencedCall related) {
    super("A method", lease, "the store", exclusive, maxWait, fencer, clock, outer, related);
  }

  void run(SqlAction method) throws SQLException {
    FencedCall outer = ThreadCalls.method();
    AtomicBoolean returned = new AtomicBoolean();
    ThreadCalls.setMethods(() -> this);
    try (SqlReset unusedThread = () -> ThreadCalls.setMethods(() -> outer);
        SqlReset unusedEnd =
            () ->
                connections.stream()
                    .toList()
                    .forEach(it -> it.callEnded(this, false, returned.get()))) {
      method.run();
      checkNormalReturn();
      returned.set(true);
    } catch (RolledBackException early) {
      // The end of a transaction may since have shown a commit.
      throw firstRejection();
    }
  }

  /** Runs a method in its caller's transaction, which stays fenced afterwards. */
  void join(Connection callers, SqlAction method) throws SQLException {
    FencedConnection.require(callers).resolve().transaction().join(this);
    run(method);
    markReturned();
  }

  @Override
  protected RuntimeException toCallerException(RuntimeException cause) {
    if (!(cause instanceof StaleTokenException || cause instanceof LockLostException)) {
      return cause;
    }
    return wholeOutcome().mayHaveCommitted()
        ? new PartlyCommittedException("Partly committed", lease.name(), store, cause)
        : new RolledBackException("Rolled back", lease.name(), store, cause);
  }

  @Override
  protected RuntimeException refusal(String reason) {
    return new IllegalStateException("The method cannot be fenced: " + reason);
  }

  @Override
  protected RuntimeException unchecked(String task, SQLException error) {
    return new UndeclaredThrowableException(error, task);
  }

  @Override
  protected RuntimeException rejectAsIdle(Duration timeout, SQLException cause) {
    return reject(unchecked("Idle", cause));
  }

  @Override
  protected void warn(String key, String message) {}

  @Override
  protected boolean manages(TrackedConnection connection) {
    return false;
  }

  @Override
  protected ReplicaWait replicasOf(TrackedConnection reader) {
    return new ReplicaWait(this) {
      @Override
      public void recordOnPrimaries() throws SQLException {
        visitPrimary.run();
      }

      @Override
      public void consultPrimaries(boolean anyDatabase) throws SQLException {
        visitPrimary.run();
      }
    };
  }

  @Override
  protected void recordBeside(TrackedConnection callers) throws SQLException {
    visitPrimary.run();
  }
}
