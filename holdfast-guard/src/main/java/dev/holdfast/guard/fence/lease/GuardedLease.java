package dev.holdfast.guard.fence.lease;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.guard.fence.protocol.StoreCheck;
import dev.holdfast.spi.StoreLease;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A lease under which a thread's statements run. A subclass knows the code that holds it, and
 * supplies the exceptions. Confined to that thread, except that another may end a transaction,
 * which calls the methods for its check and its end.
 */
public abstract class GuardedLease {

  /** What a loss means for the writes under the lease. */
  public enum Policy {
    /** They must not commit. */
    REQUIRED,
    /** The same, unless the lease time has run out, because a cooldown is meant to expire. */
    MAY_EXPIRE,
    /** They commit anyway. */
    OPTIONAL
  }

  protected final Lease lease;

  /** The longest wait for another holder's commit. */
  final Duration maxWait;

  final LeaseKey key;

  /** Its position in the {@link ThreadLeases}. */
  long order;

  protected GuardedLease(Lease lease, Duration maxWait) {
    this.lease = lease;
    this.maxWait = maxWait;
    this.key = new LeaseKey(lease);
  }

  static List<LeaseKey> keys(List<GuardedLease> leases) {
    return leases.stream().map(it -> it.key).toList();
  }

  /** Whether a write under the lease still needs it. Throws if it does, and the lease is lost. */
  final boolean require() {
    if (lease.isHeld()) {
      return true;
    }
    return runCheck(() -> lease.requireRemaining(Duration.ZERO));
  }

  private boolean runCheck(Runnable check) {
    try {
      check.run();
      return true;
    } catch (LockLostException lost) {
      boolean harmless =
          (lease instanceof StoreLease stored && stored.isReleased())
              || policy() == Policy.OPTIONAL
              || (policy() == Policy.MAY_EXPIRE && hasLeaseTimeEnded());
      if (harmless) {
        return false;
      }
      throw reject(lost);
    }
  }

  /** Throws unless the store confirms each lease that is needed. */
  static void verify(Collection<GuardedLease> leases) {
    StoreCheck.verify(
        leases.stream().filter(it -> it.policy() != Policy.OPTIONAL).toList(),
        it -> it.lease,
        GuardedLease::runCheck);
  }

  protected abstract Policy policy();

  protected abstract boolean hasLeaseTimeEnded();

  /** Whether the thread's next statement runs under the lease. */
  protected abstract boolean applies();

  /** Whether code is using the lock, and not just a transaction that keeps it. */
  protected abstract boolean isInUse();

  /** Called before a transaction's first statement under the lease. */
  protected abstract void onStatement(boolean inTransaction);

  /** Called before the first statement of an open transaction that may write under the lease. */
  protected abstract void onPossibleWrite();

  /** Called before the first that does write. {@link #onWriteEnded} follows, on any thread. */
  protected abstract void onWrite();

  protected abstract void onWriteEnded();

  /** Called before a commit that may store something. It can succeed even if it throws. */
  protected abstract void onCommit();

  /** Returns the exception for a write that must not commit. */
  protected abstract RuntimeException reject(LockLostException lost);

  /** Returns the exception for another holder's commit that has outlasted the wait. */
  protected abstract RuntimeException rejectAsBusy(Duration waited);

  /** Whether the application has declared that old rows do no harm to the thread's transaction. */
  protected abstract boolean allowsOldSnapshot();

  /** Returns the exception for a write after a query of an old snapshot; null to let it commit. */
  protected abstract @Nullable RuntimeException refuseOldSnapshot();
}
