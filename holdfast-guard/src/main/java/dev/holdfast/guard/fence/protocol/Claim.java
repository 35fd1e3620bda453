package dev.holdfast.guard.fence.protocol;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.guard.fence.replica.GuardRowHistory;
import dev.holdfast.sql.LockRow;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A lease that transactions must prove to be current, and what is known about it so far. The
 * protocol throws what the {@code reject} methods return. Confined to the lease's thread.
 */
public abstract class Claim {

  public final Lease lease;
  public final boolean exclusive;

  /** The longest wait for a row lock or a replica. */
  public final Duration maxWait;

  final CallClock clock;
  GuardRowHistory history;
  private long startNanos;

  /** That of {@link StoreCheck}. It is incomplete while the store is silent. */
  Future<Boolean> lastQuestion = CompletableFuture.completedFuture(true);

  /** Whether a primary was found that has all lock rows and no guard table. */
  private boolean lockRowsSuffice;

  @SuppressWarnings("this-escape") // The history only stores the reference.
  protected Claim(Lease lease, boolean exclusive, Duration maxWait, CallClock clock) {
    this.lease = lease;
    this.exclusive = exclusive;
    this.maxWait = maxWait;
    this.clock = clock;
    this.history = new GuardRowHistory(lease, exclusive, this::rejectAsRetryable);
    this.startNanos = clock.nanos();
  }

  /** Takes over what an earlier claim of the same lease has read, which must still be validated. */
  protected final void takeOverHistory(Claim earlier) {
    history = earlier.history;
    history.rejectWith(this::rejectAsRetryable);
    startNanos = earlier.startNanos;
    lockRowsSuffice = earlier.lockRowsSuffice;
  }

  /** Lets either claim's token validate the reads of both. They must have the same lease. */
  protected final void shareHistory(Claim other) {
    history = other.history;
  }

  /** The claim that speaks for a list: the innermost call's. */
  static Claim last(List<? extends Claim> claims) {
    return claims.get(claims.size() - 1);
  }

  /** Whether earlier holders can no longer commit to some primary's guard table. */
  public final boolean isRecorded() {
    return history.isRecorded();
  }

  /** Whether the guard row was read on a server where the token is not stored yet. */
  public final boolean isObserved() {
    return history.unrecorded().findAny().isPresent();
  }

  /** Whether some primary needs no guard table for this claim. */
  public final boolean lockRowsSuffice() {
    return lockRowsSuffice;
  }

  final void foundLockRowsOnly(boolean onPrimary) {
    lockRowsSuffice |= onPrimary;
  }

  /** Rejects the claim if a read is outdated, or is from a replica that never caught up. */
  public final void requireFreshReads() {
    if (history.isOutdated()) {
      throw rejectAsRetryable(GuardRowHistory.OUTDATED);
    }
    if (history.hasOverdueReads()) {
      throw rejectAsTimedOut(
          ReplicaWait.LAGS
              + ". It must receive the guard table too. If that server is a primary, remove its replication"
              + " settings or give its database another name");
    }
  }

  /** The lock's row if the lock is in the SQL store, whichever database that uses. */
  public abstract @Nullable LockRow lockRow();

  final LockRow requireLockRow() {
    return Objects.requireNonNull(lockRow());
  }

  /** A row lacks the grant in another database, on a lagging replica, and for a lost lease. */
  final void requireHeldInStore() {
    try {
      requireLockRow().requireHeldInStore();
    } catch (LockLostException | HoldfastException failure) {
      throw reject(failure);
    }
  }

  /** The time since the call began, which was after it had acquired the lock. */
  public final long ageNanos() {
    return clock.nanos() - startNanos;
  }

  /** Throws unless this lease, and those of the claims before it, are held. */
  public abstract void requireLeases();

  /** The lock is lost, or the store could not confirm it. */
  public abstract RuntimeException reject(RuntimeException cause);

  /** This setup can never give the proof. */
  public abstract RuntimeException rejectAsUnfenceable(String reason, @Nullable Throwable cause);

  /** {@link #maxWait} has passed. */
  public abstract RuntimeException rejectAsTimedOut(String reason);

  /** A retry can succeed. */
  public abstract RuntimeException rejectAsRetryable(String reason);
}
