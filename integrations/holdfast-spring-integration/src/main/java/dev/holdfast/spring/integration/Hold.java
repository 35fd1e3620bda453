package dev.holdfast.spring.integration;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import org.jspecify.annotations.Nullable;

/**
 * One thread's ownership of a lock. Confined to that thread, except that others may check its age
 * and whether it has ended.
 */
final class Hold {

  /** Longer than any release takes. */
  private static final Duration RELEASE_GRACE = Duration.ofMinutes(1);

  private final Lease lease;
  private final long acquiredNanos = System.nanoTime();
  // Written by the owner.
  private volatile boolean hasTtl;
  private Duration ttl = Expiry.NEVER;
  private long ttlStartNanos = acquiredNanos;
  private long holdCount = 1;
  private boolean lossObserved;
  // The TTL that a re-entry without one has suspended, and the count at which it restarts.
  private Duration suspendedTtl = Expiry.NEVER;
  private long resumeTtlAtCount;

  /** A retired hold that the thread has not unlocked; it is current again after this one. */
  private @Nullable Hold previous;

  private boolean superseded;
  private @Nullable LockLostException loss;

  Hold(Lease lease, Duration ttl, @Nullable Hold previous) {
    this.lease = lease;
    this.previous = previous;
    // A lease that has already ended is reported at unlock.
    boolean unused = expireAfter(ttl);
  }

  /**
   * Whether the lease has ended for good. After a suspension of the machine, that may not be known
   * yet.
   */
  boolean hasEnded() {
    return lease.lossReason().isPresent() || (hasTtl && !lease.isHeld());
  }

  long ageNanos() {
    return System.nanoTime() - acquiredNanos;
  }

  Duration ttl() {
    return ttl;
  }

  @Nullable Hold previous() {
    return previous;
  }

  /**
   * Locks again for at least this TTL. It never shortens the time that the outer caller relies on.
   *
   * @return false if the lock is no longer held
   */
  boolean reenter(Duration minimumTtl) {
    Duration previousTtl = ttl;
    if (!lease.isHeld() || (minimumTtl.compareTo(remaining()) > 0 && !expireAfter(minimumTtl))) {
      return false;
    }
    if (ttl.equals(Expiry.NEVER) && !previousTtl.equals(Expiry.NEVER)) {
      suspendedTtl = previousTtl;
      resumeTtlAtCount = holdCount;
    }
    holdCount++;
    return true;
  }

  void renew(Duration newTtl) {
    if (!expireAfter(newTtl)) {
      observeLoss();
      throw new IllegalStateException(
          "The lock '" + lease.name() + "' can't be renewed: it has expired or was lost");
    }
  }

  private boolean expireAfter(Duration newTtl) {
    if (!hasTtl && newTtl.equals(Expiry.NEVER)) {
      return lease.isHeld();
    }
    long nowNanos = System.nanoTime();
    if (!lease.closeAfter(newTtl)) {
      return false;
    }
    hasTtl = true;
    ttl = newTtl;
    ttlStartNanos = nowNanos;
    return true;
  }

  private Duration remaining() {
    return ttl.minusNanos(System.nanoTime() - ttlStartNanos);
  }

  /** Call when throwing to the owner. A lease that is only in doubt may still be lost later. */
  void observeLoss() {
    lossObserved = lease.lossReason().isPresent();
  }

  /** Whether the owner was notified of the loss, or the TTL that it chose has run out. */
  boolean isEndKnownToOwner() {
    return lossObserved || remaining().isNegative();
  }

  /**
   * Replaces this hold with a new one; each outstanding unlock of this one will throw. Merges older
   * holds, so that a thread that never unlocks its timed locks does not accumulate them.
   */
  void markSuperseded() {
    superseded = true;
    if (previous != null) {
      holdCount += previous.holdCount;
      previous = null;
    }
    closeLease();
  }

  boolean isLastUnlock() {
    return holdCount == 1;
  }

  /**
   * Decrements the hold count, and releases the lock at zero.
   *
   * @throws ConcurrentModificationException if it had expired or was lost
   */
  void unlock() {
    holdCount--;
    if (holdCount > 0 && !superseded) {
      if (holdCount == resumeTtlAtCount && ttl.equals(Expiry.NEVER)) {
        // A lease that has ended is reported by the last unlock.
        boolean unused = expireAfter(suspendedTtl);
      }
      return;
    }
    // Postpone the expiry first, because close() would not report that the TTL had already elapsed.
    boolean expired = hasTtl && !lease.closeAfter(RELEASE_GRACE);
    closeLease();
    if (loss != null) {
      throw new ConcurrentModificationException(loss.getMessage(), loss);
    }
    if (expired) {
      throw new ConcurrentModificationException(
          "The lock '"
              + lease.name()
              + "' has expired before it was unlocked, after "
              + DurationText.of(ttl)
              + ": others may have changed what it protects. Use a longer TTL, or renew it.");
    }
  }

  private void closeLease() {
    try {
      lease.close();
    } catch (LockLostException lost) {
      loss = lost;
    }
  }
}
