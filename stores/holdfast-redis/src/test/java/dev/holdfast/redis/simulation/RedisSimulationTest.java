package dev.holdfast.redis.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.simulation.World.Client;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The engine, Redlock's requests and the replica confirmations in virtual time, once for each of
 * many seeds. {@code -Dseed=7} replays one and prints its events; {@code -Dseeds=10000} runs more.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RedisSimulationTest {

  private static final int SEEDS = Integer.getInteger("seeds", 300);
  private static final Duration TTL = Duration.ofSeconds(3);

  @Test
  void plainAndRedlock_keepTheGuarantees() {
    runAll(SEEDS, RedisSimulationTest::redlock);
  }

  @Test
  void minReplicas_keepsTheGuarantees() {
    try (RedisServer redis = RedisServer.start()) {
      runAll(Math.max(1, SEEDS / 3), seed -> minReplicas(seed, redis));
    }
  }

  /** In this seed, a claim that keeps its lease time after a failed extension gives two holders. */
  @Test
  void failedExtensionBeforeAGrant_keepsTheGuarantees() {
    assertThat(redlock(192).grants()).isPositive();
  }

  @Test
  void sameSeed_givesTheSameEvents() {
    assertThat(redlock(2).events()).isEqualTo(redlock(2).events());
    try (RedisServer redis = RedisServer.start()) {
      assertThat(minReplicas(2, redis).events()).isEqualTo(minReplicas(2, redis).events());
    }
  }

  private static void runAll(int seeds, LongFunction<Workload> simulation) {
    Long one = Long.getLong("seed");
    if (one != null) {
      var unused = simulation.apply(one);
      return;
    }
    int grants = 0;
    for (long seed = 1; seed <= seeds; seed++) {
      grants += simulation.apply(seed).grants();
    }
    assertThat(grants).as("leases that were valid").isGreaterThan(seeds);
  }

  private static Workload redlock(long seed) {
    int nodes = List.of(1, 3, 5).get(Math.floorMod(seed, 3));
    try (World world = World.plain(seed, nodes)) {
      for (int clients = 2 + world.random.nextInt(2); clients > 0; clients--) {
        String scheme = nodes == 1 ? "redis-plain" : "redlock";
        disturb(world, world.connect(scheme, "longestTtl=3s&nodeTimeout=1s", TTL));
      }
      Workload workload = new Workload(world, TTL.multipliedBy(3), 0.6);
      return run(
          seed,
          workload,
          () -> {
            if (world.happens(0.05)) {
              restart(world, workload, world.random.nextInt(nodes));
            } else {
              interrupt(world, workload, TTL.multipliedBy(world.happens(0.8) ? 1 : 2));
            }
          });
    }
  }

  /** Sessions must outlive every fault, because a real server does not expire them in time. */
  private static Workload minReplicas(long seed, RedisServer redis) {
    try (World world = new World(seed, time -> List.of(new RealServer(redis)))) {
      for (int clients = 2 + world.random.nextInt(2); clients > 0; clients--) {
        String options = "minReplicas=1&minReplicasTimeout=500ms";
        Client client = world.connect("redis", options, Duration.ofMinutes(10));
        disturb(world, client);
        client.routes().get(0).replicaLag = world.upTo(Duration.ofSeconds(1));
      }
      Workload workload = new Workload(world, TTL, 0);
      return run(seed, workload, () -> interrupt(world, workload, TTL));
    }
  }

  private static void disturb(World world, Client client) {
    Duration latency = Duration.ofMillis(world.happens(0.2) ? 5 : 300);
    double breaks = world.happens(0.2) ? 0 : 0.15 * world.random.nextDouble();
    double unknownScripts = world.happens(0.3) ? 0 : 0.6 * world.random.nextDouble();
    for (Route route : client.routes()) {
      route.latency = latency.minus(world.upTo(latency));
      route.breaks = breaks;
      route.unknownScripts = unknownScripts;
    }
  }

  private static void interrupt(World world, Workload workload, Duration longest) {
    Client client = world.oneOf(world.clients);
    List<Route> routes =
        world.happens(0.5) ? client.routes() : List.of(world.oneOf(client.routes()));
    Duration duration = world.upTo(longest);
    boolean stalls = world.happens(0.4);
    workload.log(
        "%s: %d routes %s for %s"
            .formatted(client.name(), routes.size(), stalls ? "stall" : "are down", duration));
    for (Route route : routes) {
      if (stalls) {
        route.stall(duration);
      } else {
        route.cut(duration);
      }
    }
  }

  private static void restart(World world, Workload workload, int node) {
    workload.log("node " + node + " restarts without its data");
    world.clients.forEach(client -> client.routes().get(node).cut(Duration.ZERO));
    ((PlainServer) world.servers.get(node)).restart();
  }

  private static Workload run(long seed, Workload workload, Runnable fault) {
    try {
      workload.run(fault);
      return workload;
    } catch (RuntimeException | AssertionError failure) {
      throw new AssertionError("Seed " + seed + ", replay by -Dseed=" + seed, failure);
    } finally {
      if (Long.getLong("seed") != null) {
        workload.events().forEach(System.out::println);
      }
    }
  }
}
