package dev.holdfast.redis.simulation;

import static dev.holdfast.redis.simulation.MixedWorkload.FAULT_PHASE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.shard.RedisShard;
import dev.holdfast.redis.simulation.HoldingChecker.Rule;
import dev.holdfast.redis.simulation.RedisProcess.Lineage;
import dev.holdfast.redis.simulation.ServerCrashes.Kind;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.Release;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests clients while Redis loses its data in restarts and failovers, in virtual time, once for
 * each of many seeds. {@code -Dseed=7} replays a single seed and prints its events and scripts;
 * {@code -Dseeds=10000} runs more seeds.
 */
@Tag("slow")
@Timeout(value = 30, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CrashSimulationTest {

  private static final int SEEDS = Integer.getInteger("seeds", 300) / (Depth.isFull() ? 3 : 6);

  /** How far to search for an event that a test needs, and that few seeds may lack. */
  private static final int SEARCHED_SEEDS = 100;

  private static final Long REPLAY_SEED = Long.getLong("seed");
  private static final Duration LONGEST_TTL = Duration.ofSeconds(15);

  /** The default's rules with half its times, so that more crashes fit into a run. */
  private static final String WITH_OPTION = "longestTtl=" + LONGEST_TTL.toSeconds() + "s";

  private static final String NO_PAUSE = "longestTtl=0s";

  /** The shortest {@code repl-backlog-ttl} that the doctor accepts. The default is an hour. */
  private static final Duration BACKLOG_TTL = LONGEST_TTL;

  private static final List<Kind> FLUSHES = List.of(Kind.FLUSH);
  private static final List<Kind> RESTARTS = List.of(Kind.EMPTY_RESTART, Kind.RESTART_FROM_COPY);

  /** Failovers count double, because there are two kinds of restart. */
  private static final List<Kind> MIXED =
      List.of(Kind.EMPTY_RESTART, Kind.RESTART_FROM_COPY, Kind.FAILOVER, Kind.FAILOVER);

  /** All but the first kind look like a rolling restart, but have lost sessions. */
  private static final List<Kind> YOUNG_SERVERS =
      List.of(Kind.ROLLING_RESTART, Kind.RESTART_FROM_COPY, Kind.COPY_OF_A_SNAPSHOT);

  private static final Set<Rule> ALL_RULES = EnumSet.allOf(Rule.class);
  private static final Set<Rule> SAFETY =
      EnumSet.complementOf(EnumSet.of(Rule.LOCKS_KEPT, Rule.PERMITS_KEPT));

  private static VirtualRedis redis;

  private enum Network {
    /** Slow, with outages; clients may notice a crash late. */
    FAULTY,
    /** Every client reaches the next server process within a second. */
    RELIABLE
  }

  private record Scenario(
      String options, Network network, List<Kind> crashes, @Nullable ReleasedScripts released) {
    Scenario(String options, Network network, List<Kind> crashes) {
      this(options, network, crashes, null);
    }

    boolean isolates() {
      return crashes.contains(Kind.ISOLATION);
    }

    /** Every second client then follows the rules of that release. */
    Scenario withClientsOf(Release release) {
      return new Scenario(options, network, crashes, ReleasedScripts.of(release));
    }
  }

  private record Result(HoldingChecker checker, List<String> events) {}

  @BeforeAll
  static void startRedis() {
    redis = new VirtualRedis();
  }

  @AfterAll
  static void stopRedis() {
    redis.close();
  }

  @Test
  void longestTtl_faultyNetwork_allowsNoOverlap() {
    assertKept(new Scenario(WITH_OPTION, Network.FAULTY, MIXED), SAFETY);
  }

  @Test
  void longestTtl_wipedReplicas_allowNoOverlap() {
    assertKept(
        new Scenario(WITH_OPTION, Network.FAULTY, List.of(Kind.WIPED_REPLICA, Kind.FAILOVER)),
        SAFETY);
  }

  @Test
  @Tag("full")
  void longestTtl_youngServers_allowNoOverlap() {
    assertKept(new Scenario(WITH_OPTION, Network.FAULTY, YOUNG_SERVERS), SAFETY);
  }

  @Test
  @Tag("full")
  void longestTtl_withClientsOfTheRelease_allowsNoOverlap() {
    assertKept(
        new Scenario(WITH_OPTION, Network.FAULTY, MIXED).withClientsOf(Release.last()), SAFETY);
    assertKept(
        new Scenario(WITH_OPTION, Network.FAULTY, YOUNG_SERVERS).withClientsOf(Release.last()),
        SAFETY);
  }

  @Test
  void longestTtl_reliableNetwork_alsoKeepsEveryLease() {
    assertKept(new Scenario(WITH_OPTION, Network.RELIABLE, MIXED), ALL_RULES);
  }

  @Test
  void withoutThePause_theSameSeedsOverlap() {
    Scenario scenario = new Scenario(NO_PAUSE, Network.FAULTY, MIXED);
    Set<Rule> expected = Set.of(Rule.EXCLUSION, Rule.CAPACITY);
    Set<Rule> violated = EnumSet.noneOf(Rule.class);
    for (long seed = 1; seed <= SEARCHED_SEEDS && !violated.containsAll(expected); seed++) {
      violated.addAll(simulate(seed, scenario).checker().violations.keySet());
    }
    assertThat(violated).containsAll(expected);
  }

  @Test
  void defaultAddress_faultyNetwork_allowsNoOverlap() {
    assertKept(new Scenario("", Network.FAULTY, MIXED), SAFETY);
  }

  @Test
  void defaultAddress_flushes_keepEveryLease() {
    assertKept(new Scenario("", Network.RELIABLE, FLUSHES), ALL_RULES);
  }

  @Test
  @Tag("full")
  void defaultAddress_flushesOnAFaultyNetwork_allowNoOverlap() {
    assertKept(
        new Scenario("", Network.FAULTY, List.of(Kind.FLUSH, Kind.FLUSH, Kind.EMPTY_RESTART)),
        SAFETY);
  }

  @Test
  void defaultAddress_isolatedPrimaryUnderSentinel_allowsNoOverlap() {
    assertKept(new Scenario("", Network.RELIABLE, List.of(Kind.ISOLATION)), SAFETY);
  }

  @Test
  void localServer_keepsEveryLease() {
    assertKept(new Scenario(WITH_OPTION + "&local=true", Network.RELIABLE, RESTARTS), ALL_RULES);
    assertKept(new Scenario(WITH_OPTION + "&local=true", Network.RELIABLE, FLUSHES), ALL_RULES);
  }

  @Test
  void sameSeed_givesTheSameEvents() {
    Scenario scenario = new Scenario(WITH_OPTION, Network.FAULTY, MIXED);
    assertThat(simulate(2, scenario).events()).isEqualTo(simulate(2, scenario).events());
  }

  private static void assertKept(Scenario scenario, Set<Rule> rules) {
    if (REPLAY_SEED != null) {
      var _ = assertKept(REPLAY_SEED, scenario, rules);
      return;
    }
    Set<String> missing = new TreeSet<>(Set.of("exclusive", "read", "permits", "lease time"));
    for (long seed = 1; seed <= SEEDS || (seed <= SEARCHED_SEEDS && !missing.isEmpty()); seed++) {
      missing.removeAll(assertKept(seed, scenario, rules).reclaimed);
    }
    assertThat(missing).as("kinds of lease that were never reclaimed").isEmpty();
  }

  private static HoldingChecker assertKept(long seed, Scenario scenario, Set<Rule> rules) {
    HoldingChecker checker = simulate(seed, scenario).checker();
    assertThat(checker.violations)
        .as(replayHint(seed))
        .doesNotContainKeys(rules.toArray(Rule[]::new));
    return checker;
  }

  private static Result simulate(long seed, Scenario scenario) {
    Duration uptime = Duration.ofHours(1);
    try (RedisSimulation sim =
        new RedisSimulation(
            seed,
            time ->
                List.of(
                    new RedisProcess(
                        redis, time, 0, VirtualRedis.NO_DATA, uptime, Lineage.NONE)))) {
      try {
        for (int clients = 2 + sim.random.nextInt(3); clients > 0; clients--) {
          connect(sim, scenario);
        }
        MixedWorkload workload = new MixedWorkload(sim);
        boolean reliable = scenario.network() == Network.RELIABLE;
        scheduleFaults(
            sim, new ServerCrashes(sim, redis, workload, reliable, scenario.isolates()), scenario);
        workload.run();
        return new Result(workload.checker, new ArrayList<>(sim.events));
      } catch (RuntimeException | AssertionError failure) {
        throw new AssertionError(replayHint(seed), failure);
      } finally {
        if (Long.valueOf(seed).equals(REPLAY_SEED)) {
          sim.events.forEach(System.out::println);
        }
      }
    }
  }

  private static void connect(RedisSimulation sim, Scenario scenario) {
    boolean faulty = scenario.network() == Network.FAULTY;
    Duration ttl = faulty && sim.withProbability(0.3) ? Duration.ofSeconds(9) : LONGEST_TTL;
    Route route =
        sim.connect(
                scenario.isolates() ? RedisSimulation.SENTINEL : "redis", scenario.options(), ttl)
            .routes()
            .get(0);
    route.releasedScripts = sim.clients.size() % 2 == 0 ? scenario.released() : null;
    route.latency = Duration.ofMillis(faulty && sim.withProbability(0.5) ? 200 : 10);
    route.noScriptRate = sim.withProbability(0.5) ? 0 : 0.3 * sim.random.nextDouble();
    if (faulty && sim.withProbability(0.5)) {
      route.disconnectRate = 0.05 * sim.random.nextDouble();
    }
  }

  private static void scheduleFaults(
      RedisSimulation sim, ServerCrashes crashes, Scenario scenario) {
    Duration period = FAULT_PHASE.minusSeconds(15);
    Runnable crash = () -> crashes.inject(sim.randomElement(scenario.crashes()));
    boolean faulty = scenario.network() == Network.FAULTY;
    for (int second = 5; second < period.toSeconds() - 5; second += 22) {
      Duration offset = Duration.ofSeconds(second).plusMillis(sim.random.nextInt(8_000));
      sim.schedule(offset, crash);
      if (sim.withProbability(0.3)) {
        // A second crash, often during the recovery from the first.
        Duration gap = sim.randomDuration(Duration.ofSeconds(6));
        sim.schedule(offset.plus(faulty ? gap : gap.plusSeconds(2)), crash);
      }
    }
    // By then, the permit count is set.
    sim.schedule(Duration.ofSeconds(1), crashes::replicate);
    sim.repeat(period, Duration.ofSeconds(25), crashes::save);
    sim.repeat(period, Duration.ofSeconds(25), crashes::replicate);
    sim.repeat(period, Duration.ofMinutes(3), () -> crashes.changeReplicationId(BACKLOG_TTL));
    if (!scenario.options().equals(NO_PAUSE)) {
      sim.repeat(
          period, Duration.ofSeconds(10), () -> checkAsAnotherShardWould(sim.clients.get(0)));
    }
    if (faulty) {
      sim.repeat(period, Duration.ofSeconds(30), () -> sim.injectOutage(LONGEST_TTL));
    }
  }

  /** In a Cluster, a client also begins grace periods without opening a session. */
  static void checkAsAnotherShardWould(RedisSimulation.Client client) {
    List<?> shards = (List<?>) PrivateFields.get(client.locks(), "context", "store", "shards");
    ((RedisShard) shards.get(0)).beginPauseIfDue();
  }

  private static String replayHint(long seed) {
    return "Seed " + seed + ", replay with -Dseed=" + seed;
  }
}
