package dev.holdfast.redis.simulation;

import static java.util.function.Predicate.not;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LeaseExtension;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.redis.simulation.RedisSimulation.Client;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Clients use exclusive, fair, cached and read locks and permits at random, with and without lease
 * times. Checks that every call completes and that all of them can be acquired after the faults.
 * Their safety is left to a {@link HoldingChecker}.
 */
final class MixedWorkload {

  static final Duration FAULT_PHASE = Duration.ofSeconds(80);

  private static final Duration MAX_HOLD_TIME = Duration.ofSeconds(25);
  private static final Duration MAX_LEASE_TIME = Duration.ofSeconds(12);
  private static final Duration MAX_WAIT = Duration.ofSeconds(20);
  private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(5);
  private static final List<String> LOCKS = List.of("a", "b", "c", "d");
  private static final String SEMAPHORE = "s";

  final HoldingChecker checker;

  private final RedisSimulation sim;
  private final List<CompletableFuture<?>> calls = new ArrayList<>();
  private final Set<Holding> prolonged = new HashSet<>();

  MixedWorkload(RedisSimulation sim) {
    this.sim = sim;
    this.checker = new HoldingChecker(sim);
    for (Client client : sim.clients) {
      client
          .locks()
          .addListener(
              new LockListener() {
                @Override
                public void onReclaimed(LockKind kind, String name) {
                  checker.onReclaimed(client, name);
                }
              });
    }
  }

  /** Runs the workload, along with the faults that the caller has scheduled. */
  void run() {
    setPermits(sim.clients.get(0));
    sim.repeat(
        FAULT_PHASE, Duration.ofMillis(sim.withProbability(0.5) ? 1200 : 3000), this::acquire);
    advance(FAULT_PHASE);
    sim.clients.forEach(client -> client.routes().forEach(Route::heal));
    List<CompletableFuture<?>> waiters = new ArrayList<>();
    for (Client client : sim.clients) {
      LOCKS.forEach(name -> waiters.add(acquireAndRelease(client, name)));
    }
    awaitIdle();
    assertThat(waiters).allSatisfy(waiter -> assertThat(waiter).isCompleted());
    assertAllPermitsFree();
    assertThat(sim.loggedErrors).isEmpty();
  }

  private CompletableFuture<?> acquireAndRelease(Client client, String name) {
    var call = client.locks().fairLock(name).acquireAsync(RECOVERY_LIMIT);
    calls.add(call.thenAccept(lease -> hold(Holding.of(client, lease), Duration.ZERO)));
    return call;
  }

  private void assertAllPermitsFree() {
    Client client = sim.clients.get(0);
    setPermits(client);
    advance(Duration.ofSeconds(1));
    var call =
        client.locks().semaphore(SEMAPHORE).acquireAsync(HoldingChecker.PERMIT_COUNT, MAX_WAIT);
    calls.add(call);
    awaitIdle();
    assertThat(call).as("acquiring all permits").isCompleted();
  }

  private void acquire() {
    Client client = sim.randomElement(sim.clients);
    Duration wait = sim.withProbability(0.15) ? Duration.ZERO : sim.randomDuration(MAX_WAIT);
    Duration leaseTime = sim.withProbability(0.4) ? randomLeaseTime() : Duration.ZERO;
    CompletableFuture<?> call =
        sim.withProbability(0.25)
            ? acquirePermits(client, wait, leaseTime)
            : acquireLock(client, wait, leaseTime);
    if (sim.withProbability(0.1)) {
      sim.schedule(sim.randomDuration(Duration.ofSeconds(4)), () -> call.cancel(false));
    }
  }

  private CompletableFuture<?> acquireLock(Client client, Duration wait, Duration leaseTime) {
    String name = sim.randomElement(LOCKS);
    String style = sim.randomElement(List.of("plain", "fair", "cached", "read", "read"));
    DistributedLock lock =
        switch (style) {
          case "fair" -> client.locks().fairLock(name);
          case "cached" -> client.locks().lock(name).cached(Duration.ofSeconds(5));
          case "read" -> client.locks().readWriteLock(name).readLock();
          default -> client.locks().lock(name);
        };
    logRequest(client, style + " " + name, wait, leaseTime);
    var call = (leaseTime.isZero() ? lock : lock.leaseTime(leaseTime)).acquireAsync(wait);
    calls.add(call.thenAccept(lease -> use(Holding.of(client, lease), leaseTime)));
    return call;
  }

  private CompletableFuture<?> acquirePermits(Client client, Duration wait, Duration leaseTime) {
    int count = 1 + sim.random.nextInt(3);
    logRequest(client, count + " permits", wait, leaseTime);
    DistributedSemaphore semaphore = client.locks().semaphore(SEMAPHORE);
    var call =
        (leaseTime.isZero() ? semaphore : semaphore.leaseTime(leaseTime)).acquireAsync(count, wait);
    calls.add(call.thenAccept(permits -> use(Holding.of(client, permits), leaseTime)));
    // The permit count is lost with the server's data, and nothing restores it.
    if (sim.withProbability(0.5)) {
      setPermits(client);
    }
    return call;
  }

  private void logRequest(Client client, String what, Duration wait, Duration leaseTime) {
    sim.log("%s requests %s, wait %s, lease %s".formatted(client.name(), what, wait, leaseTime));
  }

  /** One attempt of {@code trySetPermits}, which would block the simulation's only thread. */
  private static void setPermits(Client client) {
    DistributedSemaphore semaphore = client.locks().semaphore(SEMAPHORE);
    SessionServices services = (SessionServices) PrivateFields.get(semaphore, "client");
    ResourceId resource = (ResourceId) PrivateFields.get(semaphore, "resource");
    PermitsChange change =
        new PermitsChange(
            services.nextRequestId(),
            resource,
            PermitsChange.Action.SET,
            HoldingChecker.PERMIT_COUNT);
    var _ =
        services.session(resource).thenCompose(session -> session.store().changePermits(change));
  }

  private void use(Holding holding, Duration leaseTime) {
    Duration holdTime =
        sim.randomDuration(sim.withProbability(0.5) ? Duration.ofMillis(500) : MAX_HOLD_TIME);
    if (!holding.isPermits() && !leaseTime.isZero()) {
      extendNearTheEnd(holding, leaseTime);
    } else if (holding.isPermits() && holding.lease().units() > 1 && sim.withProbability(0.5)) {
      sim.schedule(sim.randomDuration(holdTime), () -> releaseOnePermit(holding));
    }
    hold(holding, holdTime.plusNanos(1));
  }

  private void hold(Holding holding, Duration holdTime) {
    checker.onAcquired(holding);
    sim.schedule(holdTime, () -> release(holding));
  }

  private void release(Holding holding) {
    if (prolonged.remove(holding)) {
      sim.schedule(MAX_WAIT, () -> release(holding));
    } else {
      checker.onReleasing(holding);
      calls.add(holding.lease().queue().release(holding.lease()));
    }
  }

  /** Makes a random holder of a lock keep it for long, while the other clients wait for it. */
  Optional<Holding> contestALock() {
    List<Holding> locks = checker.validHoldings().stream().filter(not(Holding::isPermits)).toList();
    if (locks.isEmpty()) {
      return Optional.empty();
    }
    Holding holding = sim.randomElement(locks);
    prolonged.add(holding);
    for (Client client : sim.clients) {
      if (!client.equals(holding.client())) {
        var _ = acquireAndRelease(client, holding.name());
      }
    }
    return Optional.of(holding);
  }

  /** A late extension is the risky one: an old primary may still expire the lease. */
  private void extendNearTheEnd(Holding holding, Duration leaseTime) {
    if (sim.withProbability(0.8)) {
      Duration early = Duration.ofMillis(200 + sim.random.nextInt(2_000));
      sim.schedule(leaseTime.minus(early), () -> extend(holding));
    }
  }

  /** What a reentry with a lease time does, without blocking. */
  private void extend(Holding holding) {
    if (holding.isHeld()) {
      Duration leaseTime = randomLeaseTime();
      sim.log("extending by " + leaseTime + ": " + holding);
      var _ = LeaseExtension.start(holding.lease(), leaseTime);
      extendNearTheEnd(holding, leaseTime);
    }
  }

  private void releaseOnePermit(Holding holding) {
    sim.log("releasing one permit: " + holding);
    EngineLease lease = holding.lease();
    CompletableFuture<?> release = lease.queue().release(lease, 1);
    if (release != null) {
      calls.add(release);
    }
  }

  private Duration randomLeaseTime() {
    return Duration.ofMillis(500 + sim.random.nextInt((int) MAX_LEASE_TIME.toMillis()));
  }

  private void advance(Duration duration) {
    sim.time.runUntil(
        () -> {
          checker.checkValidLeases();
          return false;
        },
        duration);
  }

  private void awaitIdle() {
    boolean idle =
        sim.time.runUntil(
            () -> {
              checker.checkValidLeases();
              calls.removeIf(CompletableFuture::isDone);
              return calls.isEmpty() && !checker.hasHoldings();
            },
            RECOVERY_LIMIT.plus(MAX_WAIT));
    assertThat(idle).as("all calls are complete").isTrue();
  }
}
