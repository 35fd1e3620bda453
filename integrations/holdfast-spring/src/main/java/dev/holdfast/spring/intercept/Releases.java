package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.RevokeMode;
import dev.holdfast.spring.Locked.OnLost;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Releases the lease at the end of a {@code @Locked} call. */
final class Releases {

  private static final Logger LOGGER = System.getLogger(Releases.class.getName());

  private Releases() {}

  static void release(
      GuardedCalls calls, LockedCall call, Lease lease, @Nullable Throwable failure) {
    if (mustCancelMinimumHold(calls, call, lease)) {
      cancelMinimumHold(call, lease);
    } else if (!scheduleDelayedRelease(calls, call, lease)) {
      try {
        lease.close();
      } catch (RuntimeException releaseFailure) {
        reportReleaseFailure(call, releaseFailure, failure);
      }
    }
  }

  /**
   * Like {@link #release}, without blocking. Must not be used if {@link #mustCancelMinimumHold} is
   * true.
   */
  static CompletableFuture<Void> releaseAsync(
      GuardedCalls calls, LockedCall call, Lease lease, @Nullable Throwable failure) {
    if (scheduleDelayedRelease(calls, call, lease)) {
      return CompletableFuture.completedFuture(null);
    }
    return lease
        .closeAsync()
        .exceptionally(
            releaseFailure -> {
              if (!(unwrap(releaseFailure) instanceof RuntimeException cause)) {
                throw new CompletionException(unwrap(releaseFailure));
              }
              reportReleaseFailure(call, cause, failure);
              return null;
            });
  }

  static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  /**
   * Whether the lock was acquired with a minimum hold time ({@code atLeast}), but the method never
   * started. The store would otherwise keep the lock for work that did not run.
   */
  static boolean mustCancelMinimumHold(GuardedCalls calls, LockedCall call, Lease lease) {
    return call.lockWithMinimumHold().isPresent() && calls.heldFor(lease).isEmpty();
  }

  /**
   * If the store does not enforce the minimum hold time, schedules the release for when that time
   * has passed. Returns whether it did.
   */
  private static boolean scheduleDelayedRelease(GuardedCalls calls, LockedCall call, Lease lease) {
    if (call.lockWithMinimumHold().isPresent()) {
      return false;
    }
    Duration minimumHold = call.method().atLeast().orElse(Duration.ZERO);
    Duration remaining = calls.heldFor(lease).map(minimumHold::minus).orElse(Duration.ZERO);
    return remaining.compareTo(Duration.ZERO) > 0 && lease.closeAfter(remaining);
  }

  /**
   * Logs or throws the failure of a release, or adds it to the method's own exception as
   * suppressed.
   */
  private static void reportReleaseFailure(
      LockedCall call, RuntimeException releaseFailure, @Nullable Throwable failure) {
    boolean lost = releaseFailure instanceof LockLostException;
    if (releaseFailure instanceof LockLostException loss && call.method().fenced() != null) {
      // Only log the loss. Each commit of a fenced method was checked against the fencing token and
      // is valid, and an exception could make the caller repeat that work.
      LOGGER.log(
          Level.WARNING,
          "{0} lost lock ''{1}'' ({2}). Its database commits were fenced; other effects were not",
          call.method().methodName(),
          loss.lockName(),
          loss.reason());
    } else if (releaseFailure instanceof ReleaseUnknownException
        || (lost && call.method().onLost() == OnLost.LOG)) {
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
  private static void cancelMinimumHold(LockedCall call, Lease lease) {
    closeQuietly(lease);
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

  private static void closeQuietly(Lease lease) {
    try {
      lease.close();
    } catch (LockLostException | ReleaseUnknownException failure) {
      LOGGER.log(Level.WARNING, failure.getMessage());
    }
  }
}
