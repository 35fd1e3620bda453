package dev.holdfast.engine.lease;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockKind;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.flight.Flight;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.ReleaseOutcome;
import dev.holdfast.engine.time.Blocking;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Awaits a release and reports its outcome. The wait is limited to three seconds or the lease's
 * remaining validity, after which the store frees it anyway.
 */
public final class LeaseRelease {

  public static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long LIMIT_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(50);

  private LeaseRelease() {}

  /** The timeout of a release, computed before it starts. Null joins a release in progress. */
  public static long limitNanos(@Nullable EngineLease lease, TimeSource time) {
    if (lease == null) {
      return LIMIT_NANOS;
    }
    long remaining = lease.remainingNanos(time.nanos());
    // Zero may mean that the closing client is releasing it, which is worth awaiting.
    return remaining == 0
        ? LIMIT_NANOS
        : Math.max(LIMIT_NANOS_MIN, Math.min(LIMIT_NANOS, remaining));
  }

  /** Awaits a handle's release, and throws unless it succeeded. */
  public static void await(
      LeaseServices client,
      EngineLease lease,
      CompletableFuture<ReleaseOutcome> release,
      long limit) {
    if (lease.lossReason() == null && !confirmed(client, release, limit)) {
      throw unconfirmed(client, lease);
    }
    report(client, lease, release.getNow(ReleaseOutcome.UNKNOWN));
  }

  /** False on timeout. */
  public static boolean confirmed(
      LeaseServices client, CompletableFuture<ReleaseOutcome> release, long limitNanos) {
    return release.isDone() || Blocking.await(release, limitNanos, client.context().time());
  }

  /** Throws unless the lease was held until its release. */
  public static void report(LeaseServices client, EngineLease lease, ReleaseOutcome outcome) {
    ResourceId resource = lease.queue().resource();
    LossReason lost = lease.lossReason();
    if (lost != null) {
      throw LossFailures.ofRelease(client, lease, lost);
    }
    switch (outcome) {
      case RELEASED, HANDED_ON -> {
        boolean handedOn = outcome == ReleaseOutcome.HANDED_ON;
        LockKind kind = resource.kind().shown();
        Duration held = Duration.ofNanos(client.nanos() - lease.acquiredNanos());
        Flight.held(kind, resource.name(), lease.token(), held, handedOn);
        client
            .context()
            .callbacks()
            .tell(listener -> listener.onRelease(kind, resource.name(), held, handedOn));
      }
      case SHRUNK -> {
        // The lease goes on.
      }
      case EXPIRED -> throw lostAtRelease(client, lease, LossReason.STORE_SAID);
      case TAKEN -> throw lostAtRelease(client, lease, LossReason.TAKEN);
      case UNKNOWN -> throw unknown(client, resource, "the session ended first", null);
    }
  }

  /** The release discovered the loss, so listeners have not been notified yet. */
  private static LockLostException lostAtRelease(
      LeaseServices client, EngineLease lease, LossReason reason) {
    lease.notifyLost(client.context().callbacks(), reason);
    return LossFailures.ofRelease(client, lease, reason);
  }

  /** The failure of a release that the store has not confirmed in time. */
  public static ReleaseUnknownException unconfirmed(LeaseServices client, EngineLease lease) {
    ResourceId resource = lease.queue().resource();
    HoldfastException failure = lease.releaseFailure();
    if (failure instanceof StoreRefusedException) {
      return new ReleaseUnknownException(
          words(client, resource, "the store refused it: " + failure.getMessage())
              + ". It stays held until the store accepts it or this client is closed.",
          resource.name(),
          client.store(),
          failure);
    }
    return unknown(client, resource, "the request timed out", failure);
  }

  /** The prefix of messages about a release. */
  public static String title(ResourceId resource) {
    boolean permits = resource.kind() == ResourceKind.SEMAPHORE;
    return (permits ? "Release of permits of '" : "Unlock of '") + resource.name() + "'";
  }

  private static ReleaseUnknownException unknown(
      LeaseServices client,
      ResourceId resource,
      String detail,
      @Nullable HoldfastException failure) {
    return new ReleaseUnknownException(
        words(client, resource, detail)
            + ". The client retries in the background; if the store stays unreachable, the "
            + "lease expires once the session TTL of "
            + DurationText.of(client.sessionTtl())
            + " has passed.",
        resource.name(),
        client.store(),
        failure);
  }

  private static String words(LeaseServices client, ResourceId resource, String detail) {
    return title(resource)
        + ": whether the store "
        + client.store()
        + " has released it is unknown, because "
        + detail;
  }
}
