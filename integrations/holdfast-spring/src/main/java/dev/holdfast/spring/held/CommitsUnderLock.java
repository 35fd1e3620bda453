package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.support.ThreadTransaction;
import dev.holdfast.store.support.ManagedLease;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Remembers when each thread has last committed. The report of a lost lock then says if work was
 * stored under that lock, which a retry would repeat. This class loads without spring-tx.
 */
public final class CommitsUnderLock {

  private static final String NO_RETRY = ". Do not retry the call, unless it is idempotent";

  // Values of System.nanoTime. A Long does not keep our class loader in a pooled thread.
  private static final ThreadLocal<@Nullable Long> LAST_COMMIT = new ThreadLocal<>();
  private static final ThreadLocal<@Nullable Long> LAST_POSSIBLE_COMMIT = new ThreadLocal<>();

  private CommitsUnderLock() {}

  static void recordCommit() {
    LAST_COMMIT.set(System.nanoTime());
  }

  /** Records a commit that has failed, or work whose commits are not visible. */
  static void recordPossibleCommit() {
    LAST_POSSIBLE_COMMIT.set(System.nanoTime());
  }

  /** Throws if the lease has ended, and then says what was committed under it. */
  public static void requireHeld(Lease lease) {
    try {
      lease.requireRemaining(Duration.ZERO);
    } catch (LockLostException lost) {
      String warning = warning(lease);
      throw warning.isEmpty() ? lost : withMessage(lost, lost.getMessage() + warning);
    }
  }

  static LockLostException withMessage(LockLostException lost, String message) {
    return new LockLostException(message, lost.lockName(), lost.store(), lost.reason());
  }

  /** Sentences to append to a message. Empty if the thread has seen no commit under the lease. */
  static String warning(Lease lease) {
    if (isUnder(lease, LAST_COMMIT.get())) {
      return ". %s transaction has committed under this lock, and is not undone%s"
          .formatted(ThreadTransaction.isActive() ? "Another" : "A", NO_RETRY);
    }
    return isUnder(lease, LAST_POSSIBLE_COMMIT.get())
        ? ". Other work has run under this lock, and may have been committed" + NO_RETRY
        : "";
  }

  private static boolean isUnder(Lease lease, @Nullable Long nanos) {
    return nanos != null
        && lease.members().stream()
            .anyMatch(it -> it instanceof ManagedLease own && nanos - own.acquiredNanos() > 0);
  }
}
