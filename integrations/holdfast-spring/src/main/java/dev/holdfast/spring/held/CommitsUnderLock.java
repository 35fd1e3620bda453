package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.store.support.LeaseTimes;
import dev.holdfast.store.support.ManagedLease;
import java.time.Duration;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers when each thread has last committed. The report of a lost lock then says if work was
 * stored under that lock, which a retry would repeat. This class loads without spring-tx.
 */
public final class CommitsUnderLock {

  private static final String NO_RETRY = ". Do not retry the call, unless it is idempotent";

  private static final String POSSIBLE_COMMIT =
      ". Other work has run under this lock, and may have been committed" + NO_RETRY;

  private static final String NO_COMMIT = ". Holdfast has seen no commit under this lock";
  private static final String RENEWAL_ADVICE = ". Omit the lease time, so that the lock is renewed";
  private static final String LEASE_TIME_ADVICE =
      ". A lease time must last until the unlock, and atMost until the commit. After the unlock,"
          + " the transaction has up to %d minutes".formatted(HeldLock.KEEP_MAX.toMinutes());

  // Values of System.nanoTime. A Long does not keep our class loader in a pooled thread.
  private static final ThreadLocal<@Nullable Long> LAST_COMMIT = new ThreadLocal<>();
  private static final ThreadLocal<@Nullable Long> LAST_POSSIBLE_COMMIT = new ThreadLocal<>();

  /** The lease of a permit, which has no members to ask. */
  public interface Permit {
    long acquiredNanos();
  }

  private CommitsUnderLock() {}

  static void recordCommit() {
    LAST_COMMIT.set(System.nanoTime());
  }

  /** Records a commit that has failed, or work whose commits are not visible. */
  static void recordPossibleCommit() {
    LAST_POSSIBLE_COMMIT.set(System.nanoTime());
  }

  /** Throws if the lease has ended, and then says what was committed under it. */
  static void requireHeld(Lease lease) {
    try {
      lease.requireRemaining(Duration.ZERO);
    } catch (LockLostException lost) {
      String message = describe(lost, lease, /* atCommit= */ false);
      throw warning(lease).isEmpty() ? lost : withMessage(lost, message, warning(lease));
    }
  }

  static void requireHeldAtCommit(Lease lease) {
    try {
      lease.requireRemaining(Duration.ZERO);
    } catch (LockLostException lost) {
      String message = describe(lost, lease, /* atCommit= */ true);
      throw withMessage(lost, message, warningAfterRollback(lease));
    }
  }

  /** For a write or a commit that the loss has prevented. */
  static LockLostException explainRejectedWrite(LockLostException lost, Lease lease) {
    if (lost.getCause() instanceof StoreRefusedException refused) {
      String message = "Lock '%s' could not be confirmed, so its transaction is rolled back. %s";
      return withMessage(
          lost,
          message.formatted(lost.lockName(), refused.getMessage()),
          warningAfterRollback(lease));
    }
    String leaseTime = LeaseTimes.sentence(lease, lost.lockName());
    String message =
        "Lock '%s' was lost (%s) before the commit, so its transaction is rolled back%s"
            .formatted(
                lost.lockName(),
                lost.reason(),
                leaseTime + (leaseTime.isEmpty() ? "" : RENEWAL_ADVICE));
    String warning = warningAfterRollback(lease);
    return withMessage(lost, message, warning.isEmpty() ? NO_COMMIT : warning);
  }

  /** The lease's own message is meant for work that has yet to start. */
  private static String describe(LockLostException lost, Lease lease, boolean atCommit) {
    String leaseTime = LeaseTimes.sentence(lease, lost.lockName());
    String advice = atCommit && !leaseTime.isEmpty() ? LEASE_TIME_ADVICE : "";
    String when = atCommit ? " before the commit, so its transaction is rolled back" : "";
    if (isKnownLost(lease)) {
      return "Lock '%s' was lost (%s)%s"
          .formatted(lost.lockName(), lost.reason(), when + leaseTime + advice);
    }
    boolean released = lease instanceof StoreLease stored && stored.isReleased();
    return atCommit && !released
        ? "Lock '%s' may have been lost%s".formatted(lost.lockName(), when)
        : String.valueOf(lost.getMessage());
  }

  /** Like {@link #warning(Lease)}, but it also says if there was no commit. */
  static String outcome(Lease lease) {
    String warning = warning(lease);
    return warning.isEmpty() ? NO_COMMIT : warning;
  }

  /** Adds a {@link #warning} to the failure of a release. */
  static RuntimeException explain(RuntimeException failure, String warning) {
    return failure instanceof LockLostException lost && !warning.isEmpty()
        ? withMessage(lost, String.valueOf(lost.getMessage()), warning)
        : failure;
  }

  /** Whether the lease has ended as its holder had to expect. */
  static boolean hasLeaseTimeEnded(Lease lease) {
    return lease instanceof ManagedLease managed && managed.hasLeaseTimeEnded();
  }

  /** False for a lease that is released, or only unconfirmed. */
  static boolean isKnownLost(Lease lease) {
    return hasLeaseTimeEnded(lease) || lease.lossReason().isPresent();
  }

  private static LockLostException withMessage(
      LockLostException lost, String message, String warning) {
    String text = warning.isEmpty() ? message : message.replaceFirst("\\.$", "") + warning;
    var explained = new LockLostException(text, lost.lockName(), lost.store(), lost.reason());
    Stream.of(lost.getSuppressed()).forEach(explained::addSuppressed);
    return explained;
  }

  /** Sentences to append to a message. Empty if the thread has seen no commit under the lease. */
  static String warning(Lease lease) {
    return warning(lease, "A transaction has already");
  }

  /** A fence also sees the statements outside a transaction. */
  static String warning(HeldLock lock) {
    String seen = warning(lock.lease);
    return seen.isEmpty() && lock.fence != null && lock.fence.mayHaveCommitted()
        ? POSSIBLE_COMMIT
        : seen;
  }

  /** Like {@link #warning(Lease)}, for a message that reports a rollback. */
  static String warningAfterRollback(Lease lease) {
    return warning(lease, "Another transaction has");
  }

  private static String warning(Lease lease, String subject) {
    if (isUnder(lease, LAST_COMMIT.get())) {
      return ". " + subject + " committed under this lock, and is not undone" + NO_RETRY;
    }
    return isUnder(lease, LAST_POSSIBLE_COMMIT.get()) ? POSSIBLE_COMMIT : "";
  }

  private static boolean isUnder(Lease lease, @Nullable Long nanos) {
    if (nanos == null) {
      return false;
    }
    return lease instanceof Permit permit
        ? nanos - permit.acquiredNanos() > 0
        : lease.members().stream()
            .anyMatch(it -> it instanceof ManagedLease own && nanos - own.acquiredNanos() > 0);
  }
}
