package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.RevokeMode;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.held.CommitsUnderLock;
import dev.holdfast.spring.held.ExplicitHolds;
import dev.holdfast.spring.held.HeldLocks;
import dev.holdfast.spring.held.KeptLocks;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.shutdown.GuardedCalls;
import dev.holdfast.spring.shutdown.GuardedCalls.RunningCall;
import dev.holdfast.store.support.ManagedLease;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Releases a call's lease, and makes shutdown wait until then. The release may run on another
 * thread than the acquisition.
 */
public final class CallRelease {

  private static final Logger LOGGER = System.getLogger(CallRelease.class.getName());

  private final GuardedCalls calls;
  private final LockedCall call;
  private volatile @Nullable RunningCall running;

  public CallRelease(GuardedCalls calls, LockedCall call) {
    this.calls = calls;
    this.call = call;
  }

  /** Registers the call as in flight, until its release. */
  void begin() {
    running = calls.begin(call.method().result() == ResultKind.VALUE);
  }

  /** Like {@link #begin}. Also tells deadlock reports if the lease stays on this thread. */
  public void beginBlocking(Lease lease) {
    if (call.method().result() == ResultKind.VALUE) {
      for (Lease member : lease.members()) {
        if (member instanceof StoreLease stored) {
          stored.markThreadOwned();
        }
      }
    }
    begin();
  }

  boolean hasBegun() {
    return running != null;
  }

  /** Leaves the release to whichever ends last: the thread's holds, or its transaction. */
  public void handOverToUnlock(Lease lease) {
    Runnable whenUnlocked =
        () ->
            ExplicitHolds.releaseWhenUnlocked(
                call.idsToAcquire(), lease, () -> release(lease, null), this::releaseMember);
    if (!KeptLocks.takeOver(call, lease, whenUnlocked)) {
      whenUnlocked.run();
    }
  }

  /** Releases the lease now, unless a transaction keeps it or the thread has yet to unlock it. */
  public void releaseUnlessKept(Lease lease, @Nullable Throwable failure) {
    if (HeldLocks.outlivesCall(call.idsToAcquire())) {
      handOverToUnlock(lease);
      return;
    }
    RunningCall begun = running;
    if (begun != null) {
      OpenTransactions.checkRelease(call, begun.startNanos(), begun.elapsed());
    }
    release(lease, failure);
  }

  /**
   * Releases the lease.
   *
   * @param failure the method's exception; null if it succeeded
   */
  private void release(Lease lease, @Nullable Throwable failure) {
    try {
      lease.close();
    } catch (RuntimeException releaseFailure) {
      onReleaseFailure(CommitsUnderLock.explain(releaseFailure, lease), failure);
    } finally {
      end();
    }
  }

  /** Releases one lock of a multi-lock. A lease that cannot do that keeps it until the last. */
  private void releaseMember(Lease member) {
    try {
      if (member instanceof ManagedLease managed) {
        managed.closeAlone();
      }
    } catch (RuntimeException releaseFailure) {
      onReleaseFailure(CommitsUnderLock.explain(releaseFailure, member), null);
    }
  }

  /**
   * Like {@link #release}, without blocking.
   *
   * @param blocking used only if the method never began
   */
  CompletableFuture<Void> releaseAsync(
      Lease lease, @Nullable Throwable failure, Executor blocking) {
    if (!hasBegun() && call.hasMinimumHold()) {
      return CompletableFuture.runAsync(() -> cancelMinimumHold(lease), blocking);
    }
    return CompletableFuture.completedFuture(lease)
        .thenCompose(Lease::closeAsync)
        .exceptionally(releaseFailure -> {
          if (!(StageCalls.unwrap(releaseFailure) instanceof RuntimeException cause)) {
            throw new CompletionException(StageCalls.unwrap(releaseFailure));
          }
          onReleaseFailure(cause, failure);
          return null;
        })
        .whenComplete((released, problem) -> end());
  }

  /** Stops shutdown from waiting for the call. Idempotent. */
  public void end() {
    RunningCall begun = running;
    if (begun != null) {
      calls.end(begun);
    }
  }

  /**
   * Handles a lost lock or another failure of the release: logs or throws it, or adds it to the
   * method's own exception as suppressed.
   */
  private void onReleaseFailure(RuntimeException releaseFailure, @Nullable Throwable failure) {
    boolean lost = releaseFailure instanceof LockLostException;
    if (releaseFailure instanceof LockLostException loss && call.method().fenced() != null) {
      // Only log the loss. Each commit of a fenced method was checked against the fencing token and
      // is valid, and an exception could make the caller repeat that work.
      LOGGER.log(
          Level.WARNING,
          "{0} lost lock ''{1}'' ({2}). Fencing covers only JDBC work on its thread, and no other effects",
          call.method().methodName(),
          loss.lockName(),
          loss.reason());
    } else if (releaseFailure instanceof ReleaseUnknownException
        || (lost && call.options().onLost() == OnLost.LOG)) {
      // Only log in these two cases. onLost = LOG asks for that. And if the release's outcome is
      // unknown, the lock was still held until the work ended, so the call has not failed.
      LOGGER.log(Level.WARNING, releaseFailure.getMessage());
    } else if (lost && failure != null) {
      failure.addSuppressed(releaseFailure);
    } else {
      throw releaseFailure;
    }
  }

  /**
   * Releases the lock without its minimum hold time. Used when cancellation kept the method from
   * starting, so that another instance can run it at once.
   */
  private void cancelMinimumHold(Lease lease) {
    try {
      lease.close();
    } catch (LockLostException | ReleaseUnknownException failure) {
      LOGGER.log(Level.WARNING, failure.getMessage());
    }
    try {
      for (String name : call.namesToAcquire()) {
        call.client().revoke(name, lease.fencingToken(name), RevokeMode.FORCE, Duration.ZERO);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException failure) {
      LOGGER.log(Level.WARNING, "Lock '" + lease.name() + "' keeps its minimum hold time", failure);
    }
  }
}
