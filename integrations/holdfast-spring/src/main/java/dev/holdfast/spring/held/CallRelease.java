package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.RevokeMode;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.shutdown.GuardedCalls;
import dev.holdfast.spring.shutdown.GuardedCalls.RunningCall;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.ManagedLease;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Releases a call's lease, and makes shutdown wait until then. An asynchronous call's release may
 * run on another thread than its acquisition.
 */
public final class CallRelease {
  private static final Logger LOGGER = System.getLogger(CallRelease.class.getName());

  /** Null if shutdown does not wait for this call. */
  private final @Nullable GuardedCalls calls;

  private final LockedCall call;
  private volatile @Nullable RunningCall running;
  private volatile @Nullable Lease lease;

  /** What the method's thread has committed under the lease, for a release on another thread. */
  private volatile String commits = "";

  /** How many of the lease's locks are in the {@link ThreadLocks}. Confined to that thread. */
  private int entries;

  public CallRelease(@Nullable GuardedCalls calls, LockedCall call) {
    this.calls = calls;
    this.call = call;
  }

  /** Registers the call as in flight, until its release. */
  public void begin() {
    running = calls == null ? null : calls.begin(call.method().result() == ResultKind.VALUE);
  }

  /** Like {@link #begin()}. Also tells deadlock reports if the lease stays on this thread. */
  public CallRelease begin(Lease acquired) {
    lease = acquired;
    if (call.method().result() == ResultKind.VALUE) {
      for (Lease member : acquired.members()) {
        if (member instanceof StoreLease stored) {
          stored.markThreadOwned();
        }
      }
    }
    begin();
    return this;
  }

  public boolean hasBegun() {
    return running != null;
  }

  public Lease lease() {
    return Objects.requireNonNull(lease);
  }

  /** Called on the method's thread when it has returned a future. */
  public void noteCommits() {
    commits = CommitsUnderLock.warning(lease());
  }

  void onEntered() {
    entries++;
  }

  /**
   * Starts to release locks that have left the table. A lease that cannot release some of its locks
   * waits for its last.
   *
   * @param together whether other releases start too, so that the store can batch them
   * @return the steps that await the releases, and throw their failures
   */
  List<Runnable> onLeft(List<Lease> members, boolean together) {
    entries -= members.size();
    if (entries == 0) {
      Lease all = lease();
      Runnable close =
          together && all instanceof ManagedLease one ? one.startBlockingClose() : all::close;
      return List.of(() -> close(all, close), this::end);
    }
    List<Runnable> waits = new ArrayList<>();
    for (Lease member : members) {
      if (member instanceof ManagedLease managed) {
        Runnable close = managed.startBlockingClose();
        waits.add(() -> close(member, close));
      }
    }
    return List.copyOf(waits);
  }

  /** Releases the whole lease. */
  public void release() {
    try {
      close(lease(), lease()::close);
    } finally {
      end();
    }
  }

  private void close(Lease closing, Runnable close) {
    try {
      close.run();
    } catch (RuntimeException failure) {
      // Commits on other threads are not seen, and one that ignores the loss may still follow.
      boolean isFinal =
          call.method().result() == ResultKind.VALUE
              && call.failsOnLoss()
              && call.keepsWrites()
              && !call.method().usesPermits();
      String outcome =
          isFinal ? CommitsUnderLock.outcome(closing) : CommitsUnderLock.warning(closing);
      onReleaseFailure(CommitsUnderLock.explain(failure, outcome), null);
    }
  }

  /** Like {@link #release}, without blocking. A call that never began keeps no minimum hold. */
  public CompletableFuture<Void> releaseAsync(Lease lease, @Nullable Throwable failure) {
    if (!hasBegun() && call.method().hasMinimumHold()) {
      return CompletableFuture.runAsync(() -> cancelMinimumHold(lease), Thread::startVirtualThread);
    }
    return CompletableFuture.completedFuture(lease)
        .thenCompose(Lease::closeAsync)
        .exceptionally(releaseFailure -> {
          if (!(Futures.cause(releaseFailure) instanceof RuntimeException cause)) {
            throw new CompletionException(Futures.cause(releaseFailure));
          }
          onReleaseFailure(CommitsUnderLock.explain(cause, commits), failure);
          return null;
        })
        .whenComplete((released, problem) -> end());
  }

  /** Stops shutdown from waiting for the call. Idempotent. */
  public void end() {
    RunningCall begun = running;
    if (begun != null && calls != null) {
      calls.end(begun);
    }
  }

  /**
   * Handles a lost lock or another failure of the release: logs or throws it, or adds it to the
   * method's own exception as suppressed.
   */
  private void onReleaseFailure(RuntimeException releaseFailure, @Nullable Throwable failure) {
    boolean lost = releaseFailure instanceof LockLostException;
    if (releaseFailure instanceof LockLostException loss && call.fenced() != null) {
      // Only log the loss. Each commit of a fenced method was checked against the fencing token and
      // is valid, and an exception could make the caller repeat that work.
      LOGGER.log(
          Level.WARNING,
          "{0} lost lock ''{1}'' ({2}). Fencing covers only JDBC work on its thread, and no other effects",
          call.method().methodName(),
          loss.lockName(),
          loss.reason());
    } else if (releaseFailure instanceof ReleaseUnknownException || (lost && !call.failsOnLoss())) {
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
