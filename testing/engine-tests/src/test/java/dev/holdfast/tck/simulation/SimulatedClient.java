package dev.holdfast.tck.simulation;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.Permits;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.time.SkewedTime;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** One client of a {@link Simulation}, with its own network and clocks, that acts at random. */
final class SimulatedClient {

  record ReleaseOptions(boolean async, Duration lockCache) {}

  static final Duration TTL = Duration.ofSeconds(3);

  private final Simulation simulation;
  private final String name;
  private final FaultyNetwork network;
  private final ReleaseOptions options;
  private final LockClient client;

  SimulatedClient(
      Simulation simulation,
      String name,
      FaultyNetwork network,
      SkewedTime time,
      ReleaseOptions options) {
    this.options = options;
    this.simulation = simulation;
    this.name = name;
    this.network = network;
    this.client =
        LockClient.builder(network.uri())
            .clientName(name)
            .sessionTtl(TTL)
            .time(time, time)
            .shutdownHook(false)
            .callbackExecutor(simulation.time())
            .asyncRelease(options.async())
            .lockCache(options.lockCache())
            .lazyConnect(true)
            .connect();
    useDeterministicRequestIds(client, name);
  }

  /**
   * Replaces the random prefix of a client's request ids with its name. The ids affect ordering, so
   * a seed is reproducible only with fixed ids.
   */
  static void useDeterministicRequestIds(LockClient client, String name) {
    try {
      Field ids = client.getClass().getDeclaredField("requestIds");
      ids.setAccessible(true);
      Field prefix = ids.getType().getDeclaredField("prefix");
      prefix.setAccessible(true);
      prefix.set(ids.get(client), name + ".");
    } catch (ReflectiveOperationException changed) {
      throw new LinkageError("The request id fields have changed", changed);
    }
  }

  /**
   * Acquires a random lock or some permits, and releases them after a random time. Sometimes
   * cancels the wait instead.
   */
  void acquireRandomly() {
    if (simulation.usesReadLocksAndSemaphore() && simulation.withProbability(0.4)) {
      acquirePermits();
    } else {
      DistributedLock lock = randomLock();
      acquireLock(lock);
      if (simulation.usesReadLocksAndSemaphore() && simulation.withProbability(0.3)) {
        // Request the same lock again, to cover overlapping readers that share one store request or
        // grant.
        acquireLock(lock);
      }
    }
  }

  private void acquireLock(DistributedLock lock) {
    String description = lock.toString();
    if (simulation.withProbability(0.2)) {
      lock = lock.fair();
      description += " fair";
    }
    if (simulation.withProbability(0.2)) {
      Duration leaseTime = simulation.randomDuration(TTL.multipliedBy(2)).plusMillis(1);
      lock = lock.leaseTime(leaseTime);
      description += " for " + leaseTime;
    }
    Duration wait =
        simulation.withProbability(0.2)
            ? Duration.ZERO
            : simulation.randomDuration(Duration.ofSeconds(8));
    maybeCancel(request(lock, wait, description));
  }

  private CompletableFuture<Lease> request(DistributedLock lock, Duration wait, String label) {
    simulation.trace(() -> this + " requests " + label + ", wait " + wait);
    CompletableFuture<Lease> pending = lock.acquireAsync(wait);
    simulation.track(pending, label + ", wait " + wait);
    simulation.track(
        pending.thenAccept(lease -> TrackedLease.of(this, lease, label).forEach(this::hold)),
        "hold");
    return pending;
  }

  private DistributedLock randomLock() {
    String name = "lock-" + simulation.randomInt(simulation.lockCount());
    if (simulation.usesReadLocksAndSemaphore() && simulation.withProbability(0.6)) {
      return client.readWriteLock(name).readLock();
    }
    return simulation.lockCount() > 1
            && !simulation.hasNotificationFaultsOnly()
            && simulation.withProbability(0.25)
        ? client.multiLock(client.lock("lock-1"), client.lock("lock-0"))
        : client.lock(name);
  }

  private void acquirePermits() {
    DistributedSemaphore semaphore = client.semaphore(Simulation.SEMAPHORE.name());
    if (simulation.withProbability(0.2)) {
      semaphore = semaphore.leaseTime(simulation.randomDuration(TTL.multipliedBy(2)).plusMillis(1));
    }
    int permits = 1 + simulation.randomInt(3);
    Duration wait =
        simulation.withProbability(0.2)
            ? Duration.ZERO
            : simulation.randomDuration(Duration.ofSeconds(8));
    simulation.trace(() -> this + " requests " + permits + " permits, wait " + wait);
    CompletableFuture<Permits> pending = semaphore.acquireAsync(permits, wait);
    String label = permits + " permits";
    simulation.track(pending, label + ", wait " + wait);
    simulation.track(pending.thenAccept(held -> hold(TrackedLease.of(this, held, label))), "hold");
    maybeCancel(pending);
  }

  private void maybeCancel(CompletableFuture<?> pending) {
    if (simulation.withProbability(0.15)) {
      simulation.schedule(
          simulation.randomDuration(Duration.ofSeconds(2)), () -> pending.cancel(false));
    }
  }

  private void hold(TrackedLease held) {
    simulation.trace(() -> "got " + held);
    simulation.checker().add(held);
    Duration holdTime =
        simulation.withProbability(0.7)
            ? simulation.randomDuration(Duration.ofMillis(200))
            : simulation.randomDuration(TTL.multipliedBy(2));
    if (held.resource().kind() == ResourceKind.SEMAPHORE && held.units() > 1) {
      simulation.schedule(simulation.randomDuration(holdTime), () -> releaseOnePermit(held));
    }
    simulation.schedule(holdTime, () -> release(held));
    if (simulation.withProbability(0.1)) {
      SimulatedClient operator = simulation.randomClient();
      simulation.schedule(simulation.randomDuration(holdTime), () -> operator.revoke(held));
    }
  }

  /**
   * Simulates an operator's revocation. One grant in the store can serve several leases of a
   * client, so this targets at random either exactly the given lease, or whichever lease currently
   * uses its grant.
   */
  private void revoke(TrackedLease held) {
    long token = held.token();
    OptionalLong lease =
        simulation.withProbability(0.5) ? OptionalLong.of(token) : OptionalLong.empty();
    simulation.trace(() ->
        this
            + " revokes "
            + (lease.isPresent() ? "" : "the current lease of the grant of ")
            + held);
    simulation.track(
        network
            .store()
            .revoke(held.resource(), held.sequence(), lease, false)
            .handle((answer, failure) -> answer)
            .toCompletableFuture(),
        "revocation of " + held);
  }

  private void releaseOnePermit(TrackedLease held) {
    if (held.units() > 1) {
      simulation.trace(() -> "releases one unit of " + held);
      if (options.async() && held.closesWithoutBlocking()) {
        ignoringLoss(held::closeOnePermit);
      } else {
        simulation.track(held.releaseOnePermit(), "partial release of " + held);
      }
    }
  }

  private void release(TrackedLease held) {
    simulation.trace(() -> "releases " + held);
    boolean closed = options.async() && held.closesWithoutBlocking() && ignoringLoss(held::close);
    if (closed) {
      simulation.checker().remove(held);
    } else {
      simulation.track(
          held.release()
              .thenAccept(outcome -> {
                simulation.trace(() -> outcome + " " + held);
                simulation.checker().remove(held);
              }),
          "release of " + held);
    }
    boolean cached = held.isGrantCached();
    if (cached) {
      simulation.checker().recordCached(held);
    }
    if ((closed || cached)
        && held.resource().kind() == ResourceKind.LOCK
        && simulation.isInFaultPhase()
        && simulation.withProbability(cached ? 0.8 : 0.3)) {
      requestAgain(held);
    }
  }

  /** Returns false if the store reported a loss before the call returned. */
  private static boolean ignoringLoss(Runnable release) {
    try {
      release.run();
      return true;
    } catch (LockLostException lost) {
      return false;
    }
  }

  /** Requests a lock that was just released, mostly in the same mode. */
  private void requestAgain(TrackedLease released) {
    DistributedReadWriteLock modes = client.readWriteLock(released.resource().name());
    boolean sameMode = simulation.withProbability(0.8);
    DistributedLock lock = released.exclusive() == sameMode ? modes.writeLock() : modes.readLock();
    if (simulation.withProbability(0.5)) {
      simulation.checker().probe(released, () -> request(lock, Duration.ZERO, lock + " again"));
    } else {
      // The delay may outlast the cache time, and faults may strike during it.
      Duration delay = simulation.randomDuration(options.lockCache().multipliedBy(2));
      simulation.schedule(delay, () -> acquireLock(lock));
    }
  }

  void injectFault() {
    int kind = simulation.randomInt(10);
    if (kind < 5) {
      Duration outage =
          simulation.randomDuration(
              simulation.withProbability(0.5) ? TTL.dividedBy(3) : TTL.multipliedBy(3));
      simulation.trace(() -> this + " is disconnected for " + outage);
      if (simulation.store() instanceof EntryServer server) {
        server.partition(name, outage);
      } else {
        network.store().disconnect(outage);
      }
    } else if (kind < 7) {
      simulation.trace(() -> this + " loses its session");
      simulation.checker().recordInjectedLoss(this);
      for (StoreSession session : network.store().sessions()) {
        simulation.store().endSession(session.id());
      }
    } else if (kind < 9 && simulation.store() instanceof SimulatedStore.Memory) {
      double lostFraction = simulation.randomInt(3) / 2.0;
      simulation.trace(() -> this + " reconnects to a restarted store, lost " + lostFraction);
      if (lostFraction > 0) {
        simulation.checker().recordInjectedLoss(this);
      }
      network.store().loseData(lostFraction);
    } else {
      Duration step = simulation.randomDuration(Duration.ofSeconds(2)).minusSeconds(1);
      simulation.trace(() -> "wall clocks step by " + step);
      simulation.time().stepWallClock(step);
    }
  }

  /** Makes the listener receive every notification of its session, some of them twice. */
  void stopLosingNotifications() {
    network.faults().loseOrDuplicateNotifications(0, 0.2);
  }

  void clearFaults() {
    network.faults().clear();
    network.store().reconnect();
  }

  List<String> violations() {
    return network.store().violations();
  }

  LockClient client() {
    return client;
  }

  void close() {
    network.close();
  }

  @Override
  public String toString() {
    return name;
  }
}
