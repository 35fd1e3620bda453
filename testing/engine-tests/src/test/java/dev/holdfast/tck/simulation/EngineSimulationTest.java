package dev.holdfast.tck.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.tck.simulation.Simulation.Options;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs a {@link Simulation} of clients and faults for many seeds, on the in-memory store and on an
 * {@link EntryServer}, which imitates etcd and ZooKeeper. {@code -Dseed=7} replays one seed with a
 * trace; {@code -Dseeds=100000} runs more.
 *
 * <p>The two multi-seed tests run on a separate thread. The simulation creates many exceptions, and
 * their stack traces are cheaper on that thread's short stack.
 */
class EngineSimulationTest {

  private static final int SEEDS = Integer.getInteger("seeds", 300);
  private static final int OVERLOAD_SEED_INTERVAL = 15;

  /** How far to search for the events that a test needs, and that few seeds may lack. */
  private static final int SEARCHED_SEEDS = 30;

  private final Logger logger = Logger.getLogger("dev.holdfast");
  private final List<LogRecord> errors = Collections.synchronizedList(new ArrayList<>());

  /**
   * Collects only errors, because the simulation loses many sessions on purpose and the client logs
   * each loss.
   */
  private final Handler errorCollector =
      new Handler() {
        @Override
        public void publish(LogRecord record) {
          if (record.getLevel().intValue() >= Level.SEVERE.intValue()) {
            errors.add(record);
          }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  @BeforeEach
  void captureLog() {
    logger.setUseParentHandlers(false);
    logger.addHandler(errorCollector);
  }

  @AfterEach
  void restoreLog() {
    logger.removeHandler(errorCollector);
    logger.setUseParentHandlers(true);
  }

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void memoryStore_preservesTheInvariants() {
    runSeeds(false, SEEDS);
  }

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void etcdOrZooKeeperLikeStore_preservesTheInvariants() {
    runSeeds(true, Math.max(1, SEEDS / 10));
  }

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void raisesOfTheFloor_preserveTheInvariants() {
    for (long seed = 1; seed <= Math.max(1, SEEDS / 15); seed++) {
      Simulation simulation = new Simulation(seed, true, false);
      try {
        simulation.addRaises();
        assertThatCode(simulation::run).as("seed %s", seed).doesNotThrowAnyException();
      } finally {
        simulation.close();
      }
    }
    assertThat(errors).isEmpty();
  }

  /** In this seed, a client sends two requests for a lock at once, and notifications are lost. */
  @Test
  void simultaneousWaitersOfOneClient_receiveLostGrantsWithinOnePoll() {
    runSeed(105, true, false);
  }

  @Test
  void storeThatReversesItsQueue_failsTheInvariantCheck() {
    Simulation simulation = new Simulation(1, true, false);
    ((EntryServer) simulation.store()).reversesQueue = true;
    try {
      assertThatThrownBy(simulation::run).hasMessageContaining("reports that it is held");
    } finally {
      simulation.close();
    }
  }

  private void runSeeds(boolean useEntryServer, int seeds) {
    Long replaySeed = Long.getLong("seed");
    if (replaySeed != null) {
      runSeed(replaySeed, useEntryServer, true);
      return;
    }
    int validLeases = 0;
    Map<Options, Integer> reusedGrants = new EnumMap<>(Options.class);
    Map<Options, Integer> probes = new EnumMap<>(Options.class);
    Predicate<Options> lacksEvents =
        options ->
            (options.caches() && reusedGrants.getOrDefault(options, 0) == 0)
                || (options != Options.NONE && probes.getOrDefault(options, 0) == 0);
    for (long seed = 1;
        seed <= seeds || (seed <= SEARCHED_SEEDS && probes.keySet().stream().anyMatch(lacksEvents));
        seed++) {
      InvariantChecker checker = runSeed(seed, useEntryServer, false);
      validLeases += checker.validLeases();
      reusedGrants.merge(Options.of(seed), checker.reusedGrants(), Integer::sum);
      probes.merge(Options.of(seed), checker.uncontendedProbes(), Integer::sum);
    }
    assertThat(validLeases).as("leases that were valid").isGreaterThan(seeds);
    reusedGrants.forEach((options, count) ->
        assertThat(count > 0).as("grants reused with %s", options).isEqualTo(options.caches()));
    probes.remove(Options.NONE);
    assertThat(probes).as("uncontended requests after a release").doesNotContainValue(0);
  }

  private InvariantChecker runSeed(long seed, boolean useEntryServer, boolean verbose) {
    Simulation simulation = new Simulation(seed, useEntryServer, verbose);
    InvariantChecker checker = run(seed, simulation);
    if (useEntryServer && simulation.hasNotificationFaultsOnly()) {
      Simulation lossyWatches = new Simulation(seed, true, verbose);
      lossyWatches.loseWatchEventsAndReorderCalls();
      run(seed, lossyWatches);
    }
    return checker;
  }

  private InvariantChecker run(long seed, Simulation simulation) {
    if (seed % OVERLOAD_SEED_INTERVAL == 0) {
      simulation.addBursts();
    }
    try {
      simulation.run();
      assertThat(errors).isEmpty();
      return simulation.checker();
    } catch (RuntimeException | AssertionError failure) {
      throw new AssertionError("Seed " + seed + ", replay with -Dseed=" + seed, failure);
    } finally {
      simulation.close();
    }
  }
}
