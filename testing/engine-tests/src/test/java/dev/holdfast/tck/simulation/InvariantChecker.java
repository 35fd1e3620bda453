package dev.holdfast.tck.simulation;

import dev.holdfast.LockView;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Token;
import dev.holdfast.store.ordered.QueueEntry;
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

  private static final long MAX_NANOS_PER_POLL =
      SimulatedClient.TTL.dividedBy(3).plusMillis(200).toNanos();

  private final SimulatedStore store;
  private final VirtualTime time;
  private final List<TrackedLease> leases = new ArrayList<>();
  private final Map<ResourceId, Long> highestToken = new HashMap<>();
  private final Map<ResourceId, Long> highestExclusiveToken = new HashMap<>();

  /** When each grant was removed by an injected fault, by the grant's sequence number. */
  private final Map<Long, Long> injectedLossNanos = new HashMap<>();

  private final Set<Long> deliveredSequences = new HashSet<>();
  private final Map<Long, UndeliveredGrant> undeliveredGrants = new HashMap<>();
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
   * Polling must find a grant whose notification was lost. Each poll may take a third of the TTL
   * plus latency.
   */
  void checkGrantsDelivered() {
    for (ResourceId resource : store.resources()) {
      for (LockView.Holder holder : store.inspect(resource).holders()) {
        long sequence = Token.sequence(holder.fencingToken());
        if (deliveredSequences.contains(sequence)) {
          continue;
        }
        UndeliveredGrant grant =
            undeliveredGrants.computeIfAbsent(
                sequence, key -> new UndeliveredGrant(resource, sequence));
        int polls = grant.pollsAllowed();
        if (time.elapsedNanos() - grant.sinceNanos > polls * MAX_NANOS_PER_POLL) {
          throw new AssertionError(
              "Granted in the store, but not delivered within " + polls + " poll(s): " + holder);
        }
      }
    }
  }

  /** A grant that the store has made and its client has not yet received. */
  private final class UndeliveredGrant {
    private final ResourceId resource;
    private final long sequence;
    private final long sinceNanos = time.elapsedNanos();
    // The session's other requests for the resource that were waiting at the time of the grant.
    private final Set<RequestId> otherRequests = new HashSet<>();
    private boolean anyRequeued;

    UndeliveredGrant(ResourceId resource, long sequence) {
      this.resource = resource;
      this.sequence = sequence;
      if (store instanceof EntryServer server) {
        otherEntriesOfSession(server).forEach(entry -> otherRequests.add(entry.id()));
      }
    }

    /**
     * Normally one poll finds the grant, because the client polls its oldest request. But a request
     * that the store has enqueued again may still be the client's oldest. Each poll then reaches
     * one of the remaining requests, so the bound is the number of requests besides the holder.
     *
     * <p>That applies only to notifications lost between the store's session and the engine. A lost
     * watch event is found by any poll.
     */
    int pollsAllowed() {
      if (store instanceof EntryServer server && !server.losesWatchEvents) {
        for (QueueEntry entry : otherEntriesOfSession(server)) {
          if (server.isRequeued(entry)) {
            anyRequeued = true;
            // It may have had no entry at the time of the grant.
            otherRequests.add(entry.id());
          }
        }
      }
      return anyRequeued ? otherRequests.size() : 1;
    }

    private List<QueueEntry> otherEntriesOfSession(EntryServer server) {
      Map<Long, QueueEntry> entries = server.entries(resource);
      long session = entries.get(sequence).session();
      return entries.values().stream()
          .filter(entry -> entry.session() == session && entry.sequence() != sequence)
          .filter(entry -> !deliveredSequences.contains(entry.sequence()))
          .toList();
    }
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
        .anyMatch(holder ->
            Token.sequence(holder.fencingToken()) == lease.sequence()
                && holder.units() >= lease.units());
  }
}
