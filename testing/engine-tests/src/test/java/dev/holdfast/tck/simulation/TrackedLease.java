package dev.holdfast.tck.simulation;

import dev.holdfast.Lease;
import dev.holdfast.Permits;
import dev.holdfast.engine.queue.CachedGrant;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.ReleaseOutcome;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Token;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** A lease or permits that a simulated client acquired, as tracked by the invariant checker. */
final class TrackedLease {

  final SimulatedClient client;
  private final Object handle;
  private final BooleanSupplier valid;
  private final EngineLease lease;
  private final String description;

  /** Whether the invariant checker has ever seen this lease report that it is held. */
  boolean seenValid;

  private TrackedLease(
      SimulatedClient client, Object handle, BooleanSupplier valid, String description) {
    this.client = client;
    this.handle = handle;
    this.valid = valid;
    this.lease = HandleInternals.engineLease(handle);
    this.description = description;
  }

  /** Tracks a lease. For a multi-lock, tracks the lease of each of its locks separately. */
  static List<TrackedLease> of(SimulatedClient client, Lease lease, String description) {
    List<? extends Lease> lockLeases =
        lease.members().size() == 1 ? List.of(lease) : HandleInternals.memberHandles(lease);
    return lockLeases.stream()
        .map(lockLease -> new TrackedLease(client, lockLease, lockLease::isHeld, description))
        .toList();
  }

  static TrackedLease of(SimulatedClient client, Permits permits, String description) {
    return new TrackedLease(client, permits, permits::isHeld, description);
  }

  boolean isValid() {
    return valid.getAsBoolean();
  }

  ResourceId resource() {
    return lease.queue().resource();
  }

  int units() {
    return lease.units();
  }

  /** Whether the lease excludes all other holders. */
  boolean exclusive() {
    return lease.exclusive();
  }

  long token() {
    return lease.token();
  }

  long sequence() {
    return Token.sequence(token());
  }

  /**
   * Whether the handle's own methods return at once if its client releases asynchronously. They
   * query or await the store if the lease is not known to be valid.
   */
  boolean closesWithoutBlocking() {
    return isValid() && !lease.sessionMayHaveBeenSuspended();
  }

  /** Releases as an application does. */
  void close() {
    if (handle instanceof Permits permits) {
      permits.close();
    } else {
      ((Lease) handle).close();
    }
  }

  /** Releases one permit as an application does. */
  void closeOnePermit() {
    ((Permits) handle).release(1);
  }

  boolean isGrantCached() {
    return CachedGrant.tokensOf(lease.queue()).test(token());
  }

  /** Releases asynchronously, because {@code close()} would block the simulation's only thread. */
  CompletableFuture<ReleaseOutcome> release() {
    return lease.queue().release(lease);
  }

  /** Releases one permit asynchronously. */
  CompletableFuture<ReleaseOutcome> releaseOnePermit() {
    CompletableFuture<ReleaseOutcome> release = lease.queue().release(lease, 1);
    if (release == null) {
      throw new AssertionError("No units remain in " + this);
    }
    return release;
  }

  @Override
  public String toString() {
    return description + " of " + client + ": " + handle + " " + token();
  }
}
