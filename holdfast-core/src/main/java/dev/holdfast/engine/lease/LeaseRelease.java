package dev.holdfast.engine.lease;

import dev.holdfast.HoldfastException;
import dev.holdfast.LossReason;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LeaseWarnings;
import dev.holdfast.engine.queue.MinimumHold;
import dev.holdfast.engine.queue.ReleaseOutcome;
import dev.holdfast.engine.session.AsyncReleases;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.CallerObserver;
import dev.holdfast.store.support.Futures;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Awaits the store's confirmation of a release and reports the outcome. The wait is limited to
 * three seconds, however little is left of the lease: a shorter one would fail on a healthy store.
 */
public final class LeaseRelease {

  public static final long TIMEOUT_NANOS = AsyncReleases.TIMEOUT_NANOS;

  private LeaseRelease() {}

  /** Reports that the calling thread releases a lock. */
  public static void notifyObserver(LeaseServices client, EngineLease lease) {
    CallerObserver observer = client.callerObserver();
    if (observer != null
        && observer.observeThread()
        && lease.exclusive()
        && !MinimumHold.remains(lease)) {
      observer.onRelease(lease.acquiredNanos(), lease.spec().owner() != null);
    }
  }

  /** Awaits a handle's release, and throws unless it succeeded. */
  public static void await(
      LeaseServices client,
      EngineLease lease,
      CompletableFuture<ReleaseOutcome> release,
      long timeoutNanos) {
    if (BackgroundRelease.takeOver(client, lease, release)) {
      return;
    }
    if (lease.lossReason() == null && !awaitConfirmation(client, lease, release, timeoutNanos)) {
      if (BackgroundRelease.takeOverIfBlocked(client, lease, release)) {
        return;
      }
      throw unconfirmedFailure(client, lease);
    }
    report(client, lease, release.getNow(ReleaseOutcome.UNKNOWN), timeoutNanos);
  }

  /**
   * Like {@link #await}, for a release that has started together with others. Its time limit counts
   * from when it is sent, because the others may keep a slow but healthy store busy for longer.
   */
  static void awaitOneOfMany(
      LeaseServices client,
      EngineLease lease,
      CompletableFuture<ReleaseOutcome> release,
      long startNanos) {
    if (BackgroundRelease.takeOver(client, lease, release)) {
      return;
    }
    long fromNanos = startNanos;
    while (lease.lossReason() == null
        && !awaitConfirmation(client, lease, release, fromNanos + TIMEOUT_NANOS - client.nanos())) {
      long queuedUntilNanos = lease.releaseQueuedUntilNanos(startNanos);
      if (queuedUntilNanos - fromNanos <= 0) {
        await(client, lease, release, /* timeoutNanos= */ 0);
        return;
      }
      fromNanos = queuedUntilNanos;
    }
    await(client, lease, release, fromNanos + TIMEOUT_NANOS - client.nanos());
  }

  /**
   * Releases a handle's lease without blocking, with the outcomes of {@link #await}. The result
   * completes on an engine thread.
   */
  public static CompletableFuture<Void> start(LeaseServices client, EngineLease lease) {
    CompletableFuture<ReleaseOutcome> release = lease.queue().release(lease);
    if (lease.lossReason() != null) {
      return reportAsync(client, lease, ReleaseOutcome.UNKNOWN);
    }
    return whenDoneOrTimedOut(client, release, TIMEOUT_NANOS)
        .thenCompose(finished -> {
          if (!release.isDone()) {
            throw unconfirmedFailure(client, lease);
          }
          return reportAsync(client, lease, Futures.resultOf(release));
        });
  }

  /**
   * Completes when the stage completes or the time limit passes, even if the client is closed in
   * between.
   */
  static CompletableFuture<?> whenDoneOrTimedOut(
      LeaseServices client, CompletableFuture<?> stage, long timeoutNanos) {
    if (stage.isDone()) {
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Boolean> finished = stage.handle((value, failure) -> true);
    var _ =
        Rollback.whenDoneOrTimedOut(client, finished, timeoutNanos)
            .thenRun(() -> {
              if (client.closed() && !finished.isDone()) {
                completeWithoutTimer(client, finished, timeoutNanos);
              } else {
                finished.complete(true);
              }
            });
    return finished;
  }

  /**
   * Enforces the time limit on a pool thread. A closing client still awaits the store's responses,
   * but its timer may stop before they arrive.
   */
  private static void completeWithoutTimer(
      LeaseServices client, CompletableFuture<Boolean> finished, long timeoutNanos) {
    TimeSource time = new SystemTime();
    long untilNanos = time.nanos() + timeoutNanos;
    Runnable wait =
        () -> {
          Blocking.await(finished, untilNanos - time.nanos(), time);
          finished.complete(true);
        };
    client.context().callbacks().runReleaseWait(wait);
  }

  /** Waits for a release; returns false on timeout, or if the caller's transaction blocks it. */
  public static boolean awaitConfirmation(
      LeaseServices client,
      EngineLease lease,
      CompletableFuture<ReleaseOutcome> release,
      long timeoutNanos) {
    if (!release.isDone()) {
      Blocking.await(lease.whenDoneOrBlocked(release), timeoutNanos, client.context().time());
    }
    return release.isDone();
  }

  /**
   * Notifies listeners of the outcome. Throws if the lease was lost before its release, or if the
   * outcome is unknown.
   */
  public static void report(
      LeaseServices client, EngineLease lease, ReleaseOutcome outcome, long timeLeftNanos) {
    LossReason lossReason = reportOutcome(client, lease, outcome);
    if (lossReason != null) {
      throw LossFailures.ofRelease(client, lease, lossReason, timeLeftNanos);
    }
  }

  /** Like {@link #report}, for threads that must not block. */
  static CompletableFuture<Void> reportAsync(
      LeaseServices client, EngineLease lease, ReleaseOutcome outcome) {
    LossReason lossReason = reportOutcome(client, lease, outcome);
    return lossReason == null
        ? CompletableFuture.completedFuture(null)
        : LossFailures.ofReleaseAsync(client, lease, lossReason)
            .thenCompose(CompletableFuture::failedFuture);
  }

  /**
   * Notifies listeners of the release, or of a loss that it discovered. Returns the loss reason, or
   * null if the lease was not lost. Throws if the outcome is unknown.
   */
  static @Nullable LossReason reportOutcome(
      LeaseServices client, EngineLease lease, ReleaseOutcome outcome) {
    ResourceId resource = lease.queue().resource();
    LossReason lossReason = lease.lossReason();
    if (lossReason != null) {
      if (lease.hasExpiredAsExpected()) {
        return null;
      }
      // A partial release starts only on a valid lease. If the rest has expired since, its own
      // release reports that.
      return lossReason == LossReason.EXPIRED && outcome == ReleaseOutcome.SHRUNK
          ? null
          : lossReason;
    }
    switch (outcome) {
      case RELEASED, HANDED_OFF ->
          lease.notifyReleased(client.context().callbacks(), outcome == ReleaseOutcome.HANDED_OFF);
      case SHRUNK -> {
        // Only some of the lease's units, such as permits, were released, so it remains held.
      }
      // The lease was valid locally, but the store had no record of it.
      case EXPIRED -> lossReason = LossReason.STORE_SAID;
      case TAKEN -> lossReason = LossReason.TAKEN;
      case UNKNOWN_AFTER_SERVER_CHANGE ->
          throw unknownOutcomeFailure(
              client,
              resource,
              "the server changed before it replied, as in a restart or failover, and the new one"
                  + " has no record of the lease. Either the release succeeded, or the lease had"
                  + " been lost in that change. Nothing is left to release.",
              null);
      case UNKNOWN ->
          throw unknownOutcomeFailure(
              client,
              resource,
              "the session ended first. If the store still has it, " + expiryText(client, lease),
              null);
    }
    if (lossReason != null) {
      // The release discovered the loss.
      lease.notifyLost(client.context().callbacks(), lossReason);
      LeaseWarnings.lost(lease, lossReason);
    }
    return lossReason;
  }

  /** The failure of a release that the store has not confirmed in time. */
  public static ReleaseUnknownException unconfirmedFailure(
      LeaseServices client, EngineLease lease) {
    ResourceId resource = lease.queue().resource();
    HoldfastException failure = lease.releaseFailure();
    if (failure instanceof StoreRefusedException) {
      return unknownOutcomeFailure(
          client,
          resource,
          "the store refused it: "
              + failure.getMessage()
              + ". It stays held until the store accepts it or this client is closed.",
          failure);
    }
    if (lease.isReleaseBlocked()) {
      return new ReleaseUnknownException(
          messagePrefix(resource)
              + " has not completed: a fenced transaction was still open, and the lock stays held"
              + " until it ends. Commit before closing the lease.",
          resource.name(),
          client.store(),
          failure);
    }
    return unknownOutcomeFailure(
        client,
        resource,
        "the request timed out. The client retries in the background; if the store stays"
            + " unreachable, "
            + expiryText(client, lease),
        failure);
  }

  /** The prefix of messages about a release. */
  public static String messagePrefix(ResourceId resource) {
    boolean permits = resource.kind() == ResourceKind.SEMAPHORE;
    return (permits ? "Release of permits of '" : "Unlock of '") + resource.name() + "'";
  }

  private static ReleaseUnknownException unknownOutcomeFailure(
      LeaseServices client,
      ResourceId resource,
      String detail,
      @Nullable HoldfastException failure) {
    return new ReleaseUnknownException(
        messagePrefix(resource)
            + ": whether the store "
            + client.store()
            + " has released it is unknown, because "
            + detail,
        resource.name(),
        client.store(),
        failure);
  }

  private static String expiryText(LeaseServices client, EngineLease lease) {
    return "the lease expires once "
        + (lease.hasLeaseTime() ? "its lease time or " : "")
        + "the session TTL of "
        + DurationText.of(client.sessionTtl())
        + " has passed.";
  }
}
