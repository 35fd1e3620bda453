package dev.holdfast.spring.integration;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import org.jspecify.annotations.Nullable;

/**
 * One thread's ownership of a {@link HoldfastLockRegistry} lock: its lease, reentrant hold count
 * and time to live (TTL). Confined to that thread, except that other threads may check its age and
 * whether it has ended.
 */
final class Hold {

  /**
   * How far {@link #unlock} postpones the expiry, so that the lock cannot expire during its
   * release.
   */
  private static final Duration RELEASE_DELAY = Duration.ofMinutes(1);

  private final Lease lease;
  private final long acquiredNanos = System.nanoTime();
  // Written by the owner thread; also read by other threads.
  private volatile boolean hasTtl;
  private Duration ttl = Expiry.NEVER;
  private long ttlStartNanos = acquiredNanos;
  private long holdCount = 1;
  private boolean lossObserved;
  // Re-entering without a TTL suspends the current TTL. It restarts when the hold count falls back
  // to resumeTtlAtCount.
  private Duration suspendedTtl = Expiry.NEVER;
  private long resumeTtlAtCount;

  /**
   * The thread's earlier hold of this lock, which expired or was lost and has not been unlocked. It
   * becomes current again when this hold is unlocked.
   */
  private @Nullable Hold previous;

  private boolean superseded;
  private @Nullable LockLostException loss;

  Hold(Lease lease, Duration ttl, @Nullable Hold previous) {
    this.lease = lease;
    this.previous = previous;
    // Ignore the result: if the lease has already ended, unlock() will report that.
    boolean _ = expireAfter(ttl);
  }

  /**
   * Whether the lease has definitely ended. If the lease expired while the machine was suspended,
   * this may still return false until the store responds.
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
   * Re-enters the lock, extending its TTL to {@code minimumTtl} if less remains. Never shortens the
   * TTL, which the outer caller relies on.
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

  /**
   * Records that the owner is about to receive an exception for the lost lock. If the lease is only
   * in doubt (the store has not confirmed it recently) and not yet lost, nothing is recorded, so
   * that a later loss is still reported.
   */
  void observeLoss() {
    lossObserved = lease.lossReason().isPresent();
  }

  /** Whether the owner was notified of the loss, or the TTL that it chose has run out. */
  boolean isEndKnownToOwner() {
    return lossObserved || remaining().isNegative();
  }

  /**
   * Marks this hold as replaced by a new hold; each of its outstanding unlocks will throw. Older
   * holds are merged into this one, so that a thread that never unlocks its expired locks does not
   * accumulate holds.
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
   * @throws ConcurrentModificationException if the lock has expired or was lost
   */
  void unlock() {
    holdCount--;
    if (holdCount > 0 && !superseded) {
      if (holdCount == resumeTtlAtCount && ttl.equals(Expiry.NEVER)) {
        // Ignore the result: if the lease has ended, the last unlock will report that.
        boolean _ = expireAfter(suspendedTtl);
      }
      return;
    }
    // close() does not report that the TTL has already elapsed. Detect that first by trying to
    // postpone the expiry, which fails if the lease has ended.
    boolean expired = hasTtl && !lease.closeAfter(RELEASE_DELAY);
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
