package dev.holdfast.redis.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.redis.simulation.RedisSimulation.Client;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Clients acquire, cancel and release at random, first with faults and then without. Checks that at
 * most one lease per lock is valid after every event, that tokens increase, that every call
 * completes, and that no lock remains held.
 */
final class Workload {

  private static final Duration FAULT_PHASE = Duration.ofSeconds(30);
  private static final Duration RECOVERY_PHASE = Duration.ofSeconds(40);

  private final RedisSimulation sim;
  private final Duration maxHoldTime;
  private final double leaseTimeProbability;
  private final List<String> names;
  private final List<Lease> leases = new ArrayList<>();
  private final Map<String, Long> lastTokens = new HashMap<>();
  private final List<CompletableFuture<?>> calls = new ArrayList<>();
  // Acquire calls, for cancelling. Each is listed twice: under its lock name and under its client
  // name.
  private final Map<String, List<CompletableFuture<?>>> requests = new HashMap<>();
  private int grants;

  /**
   * Prepares a run.
   *
   * @param leaseTimeProbability the probability that an acquisition has a lease time
   */
  Workload(RedisSimulation sim, Duration maxHoldTime, double leaseTimeProbability) {
    this.sim = sim;
    this.maxHoldTime = maxHoldTime;
    this.leaseTimeProbability = leaseTimeProbability;
    this.names = List.of("a", "b", "c", "d", "e", "f").subList(0, 1 + sim.random.nextInt(6));
  }

  void run(Runnable fault) {
    for (Client client : sim.clients) {
      client.routes().forEach(route -> route.onMessage = text -> cancelOnGrant(client, text));
    }
    Duration maxInterval = Duration.ofMillis(sim.withProbability(0.5) ? 400 : 1500);
    for (Duration offset = Duration.ZERO;
        offset.compareTo(FAULT_PHASE) < 0;
        offset = offset.plus(sim.randomDuration(maxInterval))) {
      sim.schedule(offset, sim.withProbability(0.15) ? fault : this::acquire);
    }
    advance(FAULT_PHASE);
    sim.clients.forEach(client -> client.routes().forEach(Route::heal));
    advance(RECOVERY_PHASE);
    assertThat(calls).allMatch(CompletableFuture::isDone, "is complete");
    assertThat(leases).isEmpty();
    names.forEach(this::assertFree);
    assertThat(sim.loggedErrors).isEmpty();
  }

  private void assertFree(String name) {
    CompletableFuture<Lease> probe =
        sim.clients.get(0).locks().lock(name).acquireAsync(Duration.ZERO);
    advance(Duration.ofSeconds(1));
    assertThat(probe).as("acquiring %s, which has no owner", name).isCompleted();
  }

  private void acquire() {
    Client client = sim.randomElement(sim.clients);
    DistributedLock lock = client.locks().lock(sim.randomElement(names));
    Duration leaseTime =
        sim.withProbability(leaseTimeProbability)
            ? Duration.ofNanos(1_000_000 + (long) (maxHoldTime.toNanos() * sim.random.nextDouble()))
            : Duration.ZERO;
    Duration wait =
        sim.withProbability(0.15) ? Duration.ZERO : sim.randomDuration(Duration.ofSeconds(15));
    sim.log(client.name() + " requests " + lock.name() + ", wait " + wait + ", lease " + leaseTime);
    CompletableFuture<Lease> call =
        (leaseTime.isZero() ? lock : lock.leaseTime(leaseTime)).acquireAsync(wait);
    calls.add(call);
    for (String key : List.of(lock.name(), client.name())) {
      requests.computeIfAbsent(key, unusedKey -> new ArrayList<>()).add(call);
    }
    calls.add(call.thenAccept(lease -> holdThenRelease(client, lease)));
    if (sim.withProbability(0.2)) {
      sim.schedule(sim.randomDuration(Duration.ofSeconds(2)), () -> call.cancel(false));
    }
  }

  private void holdThenRelease(Client client, Lease lease) {
    sim.log(client.name() + " acquires " + lease.name());
    leases.add(lease);
    if (lease.isHeld()) {
      grants++;
      Long before = lastTokens.put(lease.name(), lease.fencingToken());
      // Assert in a separate task, because an exception here would only fail the dependent future.
      sim.time.execute(
          () -> assertThat(lease.fencingToken()).isGreaterThan(before == null ? 0 : before));
    }
    Duration holdTime =
        sim.withProbability(0.6)
            ? sim.randomDuration(Duration.ofMillis(300))
            : maxHoldTime.minus(sim.randomDuration(maxHoldTime));
    sim.schedule(
        holdTime,
        () -> {
          sim.log(client.name() + " releases " + lease.name());
          leases.remove(lease);
          calls.add(RedisSimulation.release(lease));
          if (sim.withProbability(0.4)) {
            cancelDuringHandoff(lease.name());
          }
        });
  }

  /**
   * Sometimes cancels a client's requests when a grant message arrives, to race with the poll that
   * the message triggers.
   */
  private void cancelOnGrant(Client client, String message) {
    if (message.startsWith("grant") && sim.withProbability(0.5)) {
      sim.log("the waiters of " + client.name() + " cancel");
      List.copyOf(requests.get(client.name())).forEach(call -> call.cancel(false));
    }
  }

  private void cancelDuringHandoff(String name) {
    List<CompletableFuture<?>> waiting = List.copyOf(requests.get(name));
    sim.schedule(
        Duration.ofMillis(sim.random.nextInt(1000)),
        () -> {
          sim.log("the earlier waiters for " + name + " cancel");
          waiting.forEach(call -> call.cancel(false));
        });
  }

  private void advance(Duration duration) {
    boolean overlap = sim.time.runUntil(this::hasTwoHolders, duration);
    assertThat(overlap).as("two valid leases of one lock among %s", leases).isFalse();
  }

  private boolean hasTwoHolders() {
    List<String> held = leases.stream().filter(Lease::isHeld).map(Lease::name).toList();
    return held.stream().distinct().count() < held.size();
  }

  List<String> events() {
    return sim.events;
  }

  int grants() {
    return grants;
  }
}
