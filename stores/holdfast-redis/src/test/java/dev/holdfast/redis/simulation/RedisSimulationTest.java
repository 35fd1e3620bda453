package dev.holdfast.redis.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.simulation.RedisSimulation.Client;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests Redlock and {@code minReplicas} clients under random network faults in virtual time, once
 * for each of many seeds. {@link Workload} checks the guarantees: mutual exclusion, increasing
 * fencing tokens, and no stuck calls or locks. {@code -Dseed=7} replays a single seed and prints
 * its events; {@code -Dseeds=10000} runs more seeds.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RedisSimulationTest {

  private static final int SEEDS = Integer.getInteger("seeds", 300);
  private static final Duration TTL = Duration.ofSeconds(3);

  @Test
  void plainAndRedlock_keepTheGuarantees() {
    runAll(SEEDS, RedisSimulationTest::simulateRedlock);
  }

  @Test
  void minReplicas_keepsTheGuarantees() {
    try (RedisServer redis = RedisServer.start()) {
      runAll(Math.max(1, SEEDS / 3), seed -> simulateMinReplicas(seed, redis));
    }
  }

  /**
   * In this seed, extending a lock's keys fails before the grant is delivered. If the request then
   * still relied on its full lease time, the lock would have two holders.
   */
  @Test
  void failedExtensionBeforeAGrant_keepsTheGuarantees() {
    assertThat(simulateRedlock(192).grants()).isPositive();
  }

  @Test
  void sameSeed_givesTheSameEvents() {
    assertThat(simulateRedlock(2).events()).isEqualTo(simulateRedlock(2).events());
    try (RedisServer redis = RedisServer.start()) {
      assertThat(simulateMinReplicas(2, redis).events())
          .isEqualTo(simulateMinReplicas(2, redis).events());
    }
  }

  private static void runAll(int seeds, LongFunction<Workload> simulation) {
    Long replaySeed = Long.getLong("seed");
    if (replaySeed != null) {
      var _ = simulation.apply(replaySeed);
      return;
    }
    int grants = 0;
    for (long seed = 1; seed <= seeds; seed++) {
      grants += simulation.apply(seed).grants();
    }
    assertThat(grants).as("leases that were valid").isGreaterThan(seeds);
  }

  private static Workload simulateRedlock(long seed) {
    int nodes = List.of(1, 3, 5).get(Math.floorMod(seed, 3));
    try (RedisSimulation sim = RedisSimulation.withModelServers(seed, nodes)) {
      for (int clients = 2 + sim.random.nextInt(2); clients > 0; clients--) {
        String scheme = nodes == 1 ? "redis-plain" : "redlock";
        configureFaults(sim, sim.connect(scheme, "longestTtl=3s&nodeTimeout=1s", TTL));
      }
      Workload workload = new Workload(sim, TTL.multipliedBy(3), 0.6);
      return run(
          seed,
          workload,
          () -> {
            if (sim.withProbability(0.05)) {
              restart(sim, sim.random.nextInt(nodes));
            } else {
              sim.injectOutage(TTL.multipliedBy(sim.withProbability(0.8) ? 1 : 2));
            }
          });
    }
  }

  /**
   * Uses a long session TTL, so that sessions outlive every fault: a real server would not expire
   * them in virtual time.
   */
  private static Workload simulateMinReplicas(long seed, RedisServer redis) {
    try (RedisSimulation sim = new RedisSimulation(seed, time -> List.of(new RealServer(redis)))) {
      for (int clients = 2 + sim.random.nextInt(2); clients > 0; clients--) {
        String options = "minReplicas=1&minReplicasTimeout=500ms";
        Client client = sim.connect("redis", options, Duration.ofMinutes(10));
        configureFaults(sim, client);
        client.routes().get(0).replicaLag = sim.randomDuration(Duration.ofSeconds(1));
      }
      Workload workload = new Workload(sim, TTL, 0);
      return run(seed, workload, () -> sim.injectOutage(TTL));
    }
  }

  private static void configureFaults(RedisSimulation sim, Client client) {
    Duration latency = Duration.ofMillis(sim.withProbability(0.2) ? 5 : 300);
    double disconnectRate = sim.withProbability(0.2) ? 0 : 0.15 * sim.random.nextDouble();
    double noScriptRate = sim.withProbability(0.3) ? 0 : 0.6 * sim.random.nextDouble();
    for (Route route : client.routes()) {
      route.latency = latency.minus(sim.randomDuration(latency));
      route.disconnectRate = disconnectRate;
      route.noScriptRate = noScriptRate;
    }
  }

  private static void restart(RedisSimulation sim, int node) {
    sim.log("node " + node + " restarts without its data");
    sim.clients.forEach(client -> client.routes().get(node).cut(Duration.ZERO));
    ((PlainServerModel) sim.servers.get(node)).restart();
  }

  private static Workload run(long seed, Workload workload, Runnable fault) {
    try {
      workload.run(fault);
      return workload;
    } catch (RuntimeException | AssertionError failure) {
      throw new AssertionError("Seed " + seed + ", replay with -Dseed=" + seed, failure);
    } finally {
      if (Long.getLong("seed") != null) {
        workload.events().forEach(System.out::println);
      }
    }
  }
}
