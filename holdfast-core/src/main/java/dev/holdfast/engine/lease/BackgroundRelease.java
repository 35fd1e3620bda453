package dev.holdfast.engine.lease;

import dev.holdfast.LockKind;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.ReleaseOutcome;
import dev.holdfast.spi.ResourceId;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;

/**
 * Reports the outcome of an asynchronous release to the log and to listeners, because its caller
 * has already returned and cannot receive an exception. Runs on store and timer threads.
 */
public final class BackgroundRelease {

  private static final Logger LOGGER = System.getLogger(BackgroundRelease.class.getName());

  private BackgroundRelease() {}

  /**
   * Lets a started release finish in the background. Returns false if the caller must await and
   * report it instead: the client releases synchronously, the outcome is already known, or the
   * machine may have been suspended, so that only the store can tell whether the lease was still
   * valid.
   */
  public static boolean takeOver(
      LeaseServices client, EngineLease lease, CompletableFuture<ReleaseOutcome> release) {
    if (!client.releasesAsynchronously()
        || release.isDone()
        || lease.lossReason() != null
        || lease.sessionMayHaveBeenSuspended()) {
      return false;
    }
    track(client, lease, release);
    return true;
  }

  /** Like {@link #takeOver}, for a release that waits for the caller's own transaction. */
  public static boolean takeOverIfBlocked(
      LeaseServices client, EngineLease lease, CompletableFuture<ReleaseOutcome> release) {
    if (!lease.isReleaseBlocked()) {
      return false;
    }
    track(client, lease, release);
    return true;
  }

  private static void track(
      LeaseServices client, EngineLease lease, CompletableFuture<ReleaseOutcome> release) {
    // The outcome of a partial release is not reported. Any loss is reported later, by the
    // remaining lease or by its final release.
    boolean partial = lease.units() > 0;
    var _ =
        client
            .asyncReleases()
            .add(lease.queue().resource(), release)
            .thenCompose(completedInTime -> {
              if (!completedInTime) {
                reportFailure(client, lease, LeaseRelease.unconfirmedFailure(client, lease));
              }
              return partial
                  ? CompletableFuture.<Void>completedFuture(null)
                  : release.thenAccept(outcome -> report(client, lease, outcome, !completedInTime));
            });
  }

  private static void report(
      LeaseServices client, EngineLease lease, ReleaseOutcome outcome, boolean failureReported) {
    try {
      var _ = LeaseRelease.reportOutcome(client, lease, outcome);
    } catch (ReleaseUnknownException unknown) {
      if (!failureReported) {
        reportFailure(client, lease, unknown);
      }
    }
  }

  private static void reportFailure(
      LeaseServices client, EngineLease lease, ReleaseUnknownException failure) {
    ResourceId resource = lease.queue().resource();
    LockKind kind = resource.kind().shown();
    LOGGER.log(Level.WARNING, "{0}", failure.getMessage());
    client
        .context()
        .callbacks()
        .notifyListeners(listener -> listener.onReleaseFailed(kind, resource.name(), failure));
  }
}
