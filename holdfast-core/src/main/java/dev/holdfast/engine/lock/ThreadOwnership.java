package dev.holdfast.engine.lock;

import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.NotHeldException;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.engine.lease.BackgroundRelease;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.lease.LeaseRelease;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lease.LossFailures;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LeaseExtension;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.LockMode;
import dev.holdfast.engine.queue.MinimumHold;
import dev.holdfast.engine.queue.ReleaseOutcome;
import dev.holdfast.engine.queue.ThreadHold;
import dev.holdfast.engine.queue.UnlockResult;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Blocking;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The calling thread's ownership of one lock in one mode (read or write): reentry, unlock and
 * self-deadlock detection. A hold ({@link ThreadHold}) is a thread's lease together with its
 * reentry count. A handle is a lease from {@code acquire()}, which no thread owns.
 */
public final class ThreadOwnership {

  private static final Logger LOGGER = System.getLogger(ThreadOwnership.class.getName());

  private final LeaseServices client;
  private final ResourceId resource;
  private final LockMode mode;

  public ThreadOwnership(LeaseServices client, ResourceId resource, LockMode mode) {
    this.client = client;
    this.resource = resource;
    this.mode = mode;
  }

  /** The result of trying to reenter. */
  public enum ReentryResult {
    /** The thread already owned the lock, and its hold count was incremented. */
    REENTERED,
    /** The thread holds the read lock, which cannot be upgraded. */
    REFUSED,
    /** The thread must acquire a lease. */
    NEEDS_LEASE
  }

  /** The calling thread's valid lease; null if it has none. */
  @Nullable EngineLease heldLease() {
    LocalQueue queue = client.queue(resource);
    return heldLease(queue == null ? null : queue.hold(Thread.currentThread(), mode));
  }

  private @Nullable EngineLease heldLease(@Nullable ThreadHold hold) {
    EngineLease lease = hold == null ? null : hold.lease();
    return lease != null && lease.held(client.nanos()) ? lease : null;
  }

  /**
   * Whether the calling thread holds the lock. Once this returns false, the hold never becomes
   * valid again, so the thread may skip its unlock.
   */
  public boolean observeHeld() {
    LocalQueue queue = client.queue(resource);
    ThreadHold hold = queue == null ? null : queue.hold(Thread.currentThread(), mode);
    if (hold == null) {
      return false;
    }
    if (heldLease(hold) != null || (!hasEnded(hold) && awaitValidityCheck(hold))) {
      return true;
    }
    if (!hasEnded(hold)) {
      // Expire the lease now. If the store confirmed it later, it would stay held by a thread that
      // may never unlock it.
      hold.lease().queue().expire(hold.lease());
    }
    observeLoss(hold);
    return false;
  }

  /**
   * Waits for the store to confirm the hold. A jump of the wall clock may indicate a system
   * suspend, after which only the store knows whether the lease is still valid.
   */
  private boolean awaitValidityCheck(ThreadHold hold) {
    TimeSource time = new SystemTime();
    long deadlineNanos = time.nanos() + client.context().store().commandTimeout().toNanos();
    CompletableFuture<?> neverAborted = new CompletableFuture<>();
    Blocking.poll(
        () -> heldLease(hold) != null || hasEnded(hold), neverAborted, deadlineNanos, time);
    return heldLease(hold) != null;
  }

  /** Whether a hold's lease has ended, even if it has not been marked as lost yet. */
  public boolean hasEnded(ThreadHold hold) {
    return hold.lease().remainingNanos(client.nanos()) <= 0;
  }

  /**
   * Records that the thread has observed a loss. Returns true if the loss was expected: the thread
   * had observed it before, or the lease time has run out.
   */
  public boolean observeLoss(ThreadHold hold) {
    client.context().callbacks().interrupts().flush();
    return hold.lease().observeLoss(client.nanos());
  }

  /** The hold that the calling thread's next unlock applies to; null if there is none. */
  public @Nullable ThreadHold holdToUnlock() {
    LocalQueue queue = client.queue(resource);
    return queue == null ? null : queue.holdToUnlock(Thread.currentThread(), mode);
  }

  /** The calling thread's lease, valid or lost. The caller must not close it. */
  public Optional<LeaseHandle> lease() {
    return Optional.ofNullable(holdCount() > 0 ? holdToUnlock() : null)
        .map(hold -> new LeaseHandle(client, hold.lease()));
  }

  public int holdCount() {
    LocalQueue queue = client.queue(resource);
    return queue == null ? 0 : queue.holdCount(Thread.currentThread(), mode);
  }

  /**
   * Increments the calling thread's hold count, if it has a hold.
   *
   * @throws LockLostException if its hold was lost and it has not observed that yet
   * @throws ReentrantWaitException if it holds the read lock and would wait for the write lock
   */
  public ReentryResult tryReenter(AcquireSpec spec) {
    LocalQueue queue = client.queue(resource);
    ThreadHold hold = queue == null ? null : queue.anyHold(Thread.currentThread(), mode);
    if (queue == null || hold == null) {
      return ReentryResult.NEEDS_LEASE;
    }
    if (hasEnded(hold)) {
      if (!observeLoss(hold)) {
        throw lossFailure(hold);
      }
      queue.supersede(hold.lease());
      return ReentryResult.NEEDS_LEASE;
    }
    if (hold.mode() == mode || mode == LockMode.READ) {
      // The lease may have ended since the check above.
      return queue.reenter(hold, mode) ? ReentryResult.REENTERED : tryReenter(spec);
    }
    if (spec.mayWait()) {
      throw upgradeFailure();
    }
    return ReentryResult.REFUSED;
  }

  /** Starts to extend the hold that the thread has just reentered; empty if it has since ended. */
  public Optional<LeaseExtension> beginExtension(Duration leaseTime) {
    return Optional.ofNullable(holdToUnlock())
        .map(hold -> LeaseExtension.start(hold.lease(), leaseTime));
  }

  public LockLostException lossFailure(ThreadHold hold) {
    LossReason reason = hold.lease().lossReason();
    return LossFailures.ofThreadHold(
        client, hold.lease(), reason == null ? LossReason.EXPIRED : reason);
  }

  private ReentrantWaitException upgradeFailure() {
    return new ReentrantWaitException(
        "Thread "
            + Thread.currentThread().getName()
            + " holds the read lock of '"
            + resource.name()
            + "' and would wait for itself: a read lock cannot be upgraded to a write lock. "
            + "Unlock the read lock first, or acquire the write lock first and downgrade it.",
        resource.name(),
        client.store(),
        null);
  }

  /** Reverts one {@link #tryReenter}. */
  public void undoReentry() {
    LocalQueue queue = client.queue(resource);
    if (queue != null) {
      var _ = queue.unlock(Thread.currentThread(), mode);
    }
  }

  /** Makes the release of the thread's hold also remove its minimum hold time. */
  public void discardMinimumHold() {
    ThreadHold hold = holdToUnlock();
    if (hold != null) {
      MinimumHold.discard(hold.lease());
    }
  }

  /**
   * Ends all of the thread's holds, and reports no loss. Returns whether the thread still held the
   * lock.
   */
  boolean unlockFully() {
    boolean released = false;
    for (ThreadHold hold = holdToUnlock(); hold != null; hold = holdToUnlock()) {
      if (hasEnded(hold) && !awaitsRelease()) {
        hold.lease().queue().expire(hold.lease());
        observeLoss(hold);
        hold.lease().queue().removeEndedHold(hold);
        continue;
      }
      discardMinimumHold();
      for (int count = holdCount(); count > 1; count--) {
        undoReentry();
      }
      try {
        unlock();
        released = true;
      } catch (LockLostException lost) {
        LOGGER.log(Level.DEBUG, "The hold had already been lost", lost);
      }
    }
    return released;
  }

  /** The exception for a thread that would wait for its own lock; null if it may wait. */
  public @Nullable ReentrantWaitException selfDeadlockFailure() {
    LocalQueue queue = client.queue(resource);
    ThreadHold hold = queue == null ? null : queue.anyHold(Thread.currentThread(), mode);
    if (heldLease(hold) == null) {
      return null;
    }
    return new ReentrantWaitException(
        "Thread "
            + Thread.currentThread().getName()
            + " owns '"
            + resource.name()
            + "' through lock() and would wait for itself: acquire() is not reentrant. Use"
            + " lock(), or acquire before locking. Around @Locked or a template call, lock with"
            + " HoldfastTemplate.getLock.",
        resource.name(),
        client.store(),
        null);
  }

  /** Throws the result of {@link #selfDeadlockFailure}, if any. */
  public void checkSelfDeadlock() {
    ReentrantWaitException selfDeadlock = selfDeadlockFailure();
    if (selfDeadlock != null) {
      throw selfDeadlock;
    }
  }

  /**
   * Warns if a thread is about to wait without a timeout while it has an open handle to the same
   * lock. This is not an error, because another thread may close the handle.
   */
  public void warnBeforeWait(AcquireSpec spec) {
    if (spec.untimed()) {
      warnIfOwnHandle(spec);
    }
  }

  /** Warns if a thread timed out while it had an open handle to the same lock. */
  public void warnAfterTimeout(AcquireSpec spec) {
    if (spec.mayWait()) {
      warnIfOwnHandle(spec);
    }
  }

  /** Throws if only the calling thread could end the handle that its untimed wait would await. */
  public void checkEndlessWait() {
    EngineLease lease = blockingHandle();
    if (lease != null && lease.outlastsAnyWaitOfItsThread()) {
      throw new ReentrantWaitException(
          "Thread "
              + Thread.currentThread().getName()
              + " holds '"
              + resource.name()
              + "' through @Locked, HoldfastTemplate or its transaction, and lock() would wait for"
              + " it forever. Use HoldfastTemplate.getLock, which is reentrant with them.",
          resource.name(),
          client.store(),
          null);
    }
  }

  /** A valid handle of the calling thread that excludes this mode; null if there is none. */
  private @Nullable EngineLease blockingHandle() {
    LocalQueue queue = client.queue(resource);
    EngineLease lease = queue == null ? null : queue.blockingHandle(Thread.currentThread(), mode);
    return lease != null && lease.held(client.nanos()) ? lease : null;
  }

  private void warnIfOwnHandle(AcquireSpec spec) {
    if (blockingHandle() != null) {
      LOGGER.log(
          Level.WARNING,
          "Thread {0} cannot acquire ''{1}'' until its own handle to that lock is closed",
          spec.threadName(),
          resource.name());
    }
  }

  /** Whether the thread has unlocked and the outcome of the release is not known yet. */
  public boolean awaitsRelease() {
    LocalQueue queue = client.queue(resource);
    return queue != null && queue.awaitsRelease(Thread.currentThread(), mode);
  }

  public void unlock() {
    LocalQueue queue = client.queue(resource);
    UnlockResult unlock = queue == null ? null : queue.unlock(Thread.currentThread(), mode);
    finishUnlock(queue, unlock, LeaseRelease.TIMEOUT_NANOS);
  }

  /**
   * Starts an unlock. Returns a task that awaits the release and throws what {@link #unlock} would.
   */
  public Runnable beginUnlock() {
    LocalQueue queue = client.queue(resource);
    long untilNanos = client.nanos() + LeaseRelease.TIMEOUT_NANOS;
    UnlockResult unlock = queue == null ? null : queue.unlock(Thread.currentThread(), mode);
    return () -> finishUnlock(queue, unlock, untilNanos - client.nanos());
  }

  private void finishUnlock(
      @Nullable LocalQueue queue, @Nullable UnlockResult unlock, long timeoutNanos) {
    ThreadHold hold = unlock == null ? null : unlock.hold();
    if (queue == null || unlock == null || hold == null) {
      // The thread may have had a lost hold that LostHolds has since evicted. Deliver any pending
      // interrupt for that loss now, so that it cannot arrive after unlock().
      client.context().callbacks().interrupts().flush();
      throw notHeld(queue);
    }
    CompletableFuture<ReleaseOutcome> release = unlock.release();
    LossReason lossReason = hold.lease().lossReason();
    if (lossReason != null) {
      observeLoss(hold);
    }
    // No release was started if the thread still has other holds on the lease.
    if (release == null) {
      // Validity is computed from the clock, so it may have run out before the timer marks the
      // lease as lost.
      if (lossReason == null && hasEnded(hold)) {
        lossReason = LossReason.EXPIRED;
        observeLoss(hold);
      }
      if (lossReason != null) {
        throw LossFailures.ofRelease(client, hold.lease(), lossReason, timeoutNanos);
      }
      return;
    }
    LeaseRelease.notifyObserver(client, hold.lease());
    if (BackgroundRelease.takeOver(client, hold.lease(), release)) {
      queue.removeEndedHold(hold);
      return;
    }
    if (lossReason == null
        && !LeaseRelease.awaitConfirmation(client, hold.lease(), release, timeoutNanos)) {
      if (BackgroundRelease.takeOverIfBlocked(client, hold.lease(), release)) {
        queue.removeEndedHold(hold);
        return;
      }
      queue.onReleaseUnconfirmed(hold, release);
      throw LeaseRelease.unconfirmedFailure(client, hold.lease());
    }
    queue.removeEndedHold(hold);
    LeaseRelease.report(client, hold.lease(), release.getNow(ReleaseOutcome.UNKNOWN), timeoutNanos);
  }

  public NotHeldException notHeld() {
    return notHeld(client.queue(resource));
  }

  private NotHeldException notHeld(@Nullable LocalQueue queue) {
    EngineLease lease = queue == null ? null : queue.exclusiveLease();
    String owner =
        lease == null
            ? "This client does not hold it."
            : "Its lease was acquired by thread " + lease.spec().threadName() + ".";
    return new NotHeldException(
        "Unlock of '"
            + resource.name()
            + "': thread "
            + Thread.currentThread().getName()
            + " does not own it. "
            + owner
            + " A handle is released by closing it.",
        resource.name(),
        client.store());
  }
}
