package dev.holdfast.tck.simulation;

import dev.holdfast.LockView;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Token;
import dev.holdfast.tck.time.VirtualTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Checks a simulation's invariants after every event. A lease is valid while it reports that it is
 * held. The store must hold every valid lease, no conflicting lease may be valid, and its token
 * must exceed those of all earlier conflicting leases. Held permits never exceed the semaphore's
 * maximum capacity. A client is not refused because of its own release: see {@link
 * OwnReleaseProbe}.
 */
final class InvariantChecker {

  private static final long MAX_UNDELIVERED_NANOS =
      SimulatedClient.TTL.dividedBy(3).plusMillis(200).toNanos();

  private final SimulatedStore store;
  private final VirtualTime time;
  private final List<TrackedLease> leases = new ArrayList<>();
  private final Map<ResourceId, Long> highestToken = new HashMap<>();
  private final Map<ResourceId, Long> highestExclusiveToken = new HashMap<>();

  /** When each grant was removed by an injected fault, by the grant's sequence number. */
  private final Map<Long, Long> injectedLossNanos = new HashMap<>();

  private final Set<Long> deliveredSequences = new HashSet<>();
  private final Map<Long, Long> undeliveredSinceNanos = new HashMap<>();
  private final Set<Long> cachedSequences = new HashSet<>();
  private final List<OwnReleaseProbe> probes = new ArrayList<>();
  private int validLeases;
  private int reusedGrants;
  private int uncontendedProbes;

  InvariantChecker(SimulatedStore store, VirtualTime time) {
    this.store = store;
    this.time = time;
  }

  void add(TrackedLease lease) {
    deliveredSequences.add(lease.sequence());
    leases.add(lease);
    if (cachedSequences.remove(lease.sequence())) {
      reusedGrants++;
    }
  }

  /** Records that the grant of a released lease is now in its client's cache. */
  void recordCached(TrackedLease released) {
    cachedSequences.add(released.sequence());
  }

  /** Sends and checks a request that does not wait, right after its client's own release. */
  void probe(TrackedLease released, Supplier<CompletableFuture<?>> request) {
    OwnReleaseProbe probe = new OwnReleaseProbe(store, time, released, request);
    if (!probe.isExcused()) {
      probes.add(probe);
      uncontendedProbes++;
    }
  }

  /** The number of leases that came from a cache. */
  int reusedGrants() {
    return reusedGrants;
  }

  /** The number of probes that were sent without a competitor. */
  int uncontendedProbes() {
    return uncontendedProbes;
  }

  void remove(TrackedLease lease) {
    leases.remove(lease);
  }

  /** The number of leases that were ever seen valid. */
  int validLeases() {
    return validLeases;
  }

  /**
   * Records that an injected fault ended a client's session or lost its data. From now on, its
   * current grants are checked only for detecting the loss within one TTL.
   */
  void recordInjectedLoss(SimulatedClient client) {
    for (ResourceId resource : store.resources()) {
      LockView view = store.inspect(resource);
      for (LockView.Holder holder : view.holders()) {
        if (holder.party().client().equals(client.toString())) {
          injectedLossNanos.put(Token.sequence(holder.fencingToken()), time.elapsedNanos());
        }
      }
    }
    for (TrackedLease lease : leases) {
      if (lease.client == client) {
        injectedLossNanos.put(lease.sequence(), time.elapsedNanos());
      }
    }
  }

  void check() {
    Map<ResourceId, List<TrackedLease>> holders = new HashMap<>();
    for (TrackedLease lease : leases) {
      if (!lease.isValid()) {
        continue;
      }
      Long lostAt = injectedLossNanos.get(lease.sequence());
      if (lostAt != null) {
        checkInjectedLossIsDetected(lease, time.elapsedNanos() - lostAt);
        continue;
      }
      holders.computeIfAbsent(lease.resource(), resource -> new ArrayList<>()).add(lease);
      checkToken(lease);
      checkHeldInStore(lease);
    }
    holders.forEach(this::checkExclusion);
    probes.removeIf(OwnReleaseProbe::check);
  }

  private void checkExclusion(ResourceId resource, List<TrackedLease> holders) {
    if (holders.size() > 1 && holders.stream().anyMatch(TrackedLease::exclusive)) {
      throw new AssertionError("An exclusive holder overlaps another: " + holders);
    }
    long units = holders.stream().mapToLong(TrackedLease::units).sum();
    if (resource.kind() == ResourceKind.SEMAPHORE && units > Simulation.PERMITS_MAX) {
      throw new AssertionError("Held permits exceed the capacity: " + holders);
    }
  }

  /**
   * Polling must find a grant whose notification was lost, within a third of the TTL plus latency.
   */
  void checkGrantsDelivered() {
    for (ResourceId resource : store.resources()) {
      for (LockView.Holder holder : store.inspect(resource).holders()) {
        long sequence = Token.sequence(holder.fencingToken());
        if (deliveredSequences.contains(sequence)) {
          continue;
        }
        if (pollsMayMissTheHolder(resource)) {
          undeliveredSinceNanos.remove(sequence);
          continue;
        }
        long since = undeliveredSinceNanos.computeIfAbsent(sequence, s -> time.elapsedNanos());
        if (time.elapsedNanos() - since > MAX_UNDELIVERED_NANOS) {
          throw new AssertionError(
              "Granted in the store, but not delivered to its client: " + holder);
        }
      }
    }
  }

  /**
   * A client still polls a requeued request as its oldest, and reaches the others round robin. That
   * matters only if notifications are lost above the store: a lost watch event is found by any
   * poll.
   */
  private boolean pollsMayMissTheHolder(ResourceId resource) {
    return store instanceof EntryServer server
        && server.keepsCallOrder
        && server.hasRequeuedRequest(resource);
  }

  private void checkToken(TrackedLease lease) {
    if (lease.seenValid) {
      return;
    }
    lease.seenValid = true;
    validLeases++;
    long token = lease.token();
    Map<ResourceId, Long> conflicting = lease.exclusive() ? highestToken : highestExclusiveToken;
    Long previousToken = conflicting.get(lease.resource());
    if (previousToken != null && previousToken >= token) {
      throw new AssertionError("Token " + token + " came after " + previousToken + ": " + lease);
    }
    highestToken.merge(lease.resource(), token, Math::max);
    if (lease.exclusive()) {
      highestExclusiveToken.put(lease.resource(), token);
    }
  }

  /**
   * Fails if a lease that an injected fault removed is still valid after one TTL, the longest time
   * that a client trusts its session without a renewal.
   */
  private void checkInjectedLossIsDetected(TrackedLease lease, long sinceNanos) {
    if (sinceNanos > SimulatedClient.TTL.toNanos() && !isHeldInStore(lease)) {
      throw new AssertionError("Removed over a TTL ago, but it reports that it is held: " + lease);
    }
  }

  private void checkHeldInStore(TrackedLease lease) {
    if (!isHeldInStore(lease)) {
      throw new AssertionError("Not held in the store, but it reports that it is held: " + lease);
    }
  }

  private boolean isHeldInStore(TrackedLease lease) {
    return store.inspect(lease.resource()).holders().stream()
        .anyMatch(
            holder ->
                Token.sequence(holder.fencingToken()) == lease.sequence()
                    && holder.units() >= lease.units());
  }
}
