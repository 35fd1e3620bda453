package dev.holdfast.verification.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Depth;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.verification.chaos.worker.PlantedBug;
import dev.holdfast.verification.chaos.worker.WorkerStats;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;

/**
 * A short version of {@code dev/chaos}. It also verifies that the checks detect each planted
 * (deliberate) bug. To retry a failure, pass its seed to {@code dev/chaos --seed}.
 */
@Tag("slow")
@Timeout(600)
class ChaosTest {

  /** A single Redis has the run that saves round trips. */
  private static final Set<ChaosStore> CI_STORES =
      Set.of(ChaosStore.SENTINEL, ChaosStore.ETCD, ChaosStore.ZOOKEEPER, ChaosStore.POSTGRESQL);

  /**
   * The runs' threads idle between requests and mostly wait for timeouts, so several runs fit on
   * one core.
   */
  private final ExecutorService runs = Executors.newFixedThreadPool(3);

  @AfterEach
  void stopRuns() {
    runs.shutdown();
  }

  /** Starts a run; the returned test awaits and checks its report. */
  private DynamicTest start(String name, ChaosOptions options, Consumer<ChaosReport> check) {
    // JUnit would delete a @TempDir even if a dynamic test has failed.
    Path logs = Path.of("target", "chaos", UUID.randomUUID().toString()).toAbsolutePath();
    Future<ChaosReport> run =
        runs.submit(() -> new ChaosRun(options, Files.createDirectories(logs), line -> {}).run());
    return DynamicTest.dynamicTest(
        name + ", seed " + options.seed(),
        () -> {
          if (EnumSet.of(ChaosStore.REDIS_7_0, ChaosStore.SENTINEL, ChaosStore.CLUSTER)
              .contains(options.store())) {
            RedisVersion.DISTRIBUTION.assumeAvailable();
          }
          System.out.println("Logging to " + logs);
          ChaosReport report = run.get(15, TimeUnit.MINUTES);
          report.lines().forEach(System.out::println);
          check.accept(report);
          Chaos.delete(logs);
        });
  }

  @TestFactory
  List<DynamicTest> everyStore_keepsItsGuaranteesUnderFaults() {
    // The longest runs start first.
    Stream<DynamicTest> withDefaults =
        Stream.of(ChaosStore.values())
            .filter(store -> Depth.isFull() || CI_STORES.contains(store))
            .sorted(Comparator.comparing(ChaosStore::ttl).reversed())
            .map(this::underFaults);
    return Stream.concat(withDefaults, Stream.of(ChaosStore.REDIS_6_2).map(this::savingRoundTrips))
        .toList();
  }

  private DynamicTest savingRoundTrips(ChaosStore store) {
    long seed = Depth.seed();
    return start(
        store + " with asynchronous release and lock caching",
        new ChaosOptions(
            Duration.ofSeconds(15),
            seed,
            store.ttl(),
            store,
            3,
            4,
            3,
            PlantedBug.NONE,
            Duration.ofMillis(50),
            true,
            Duration.ofMillis(500),
            false),
        report -> {
          assertThat(report.failures()).as("%s, seed %d", store, seed).isEmpty();
          assertThat(report.workerStats().get(WorkerStats.CACHE_HITS)).isPositive();
        });
  }

  private DynamicTest underFaults(ChaosStore store) {
    long seed = Depth.seed();
    return start(
        store.toString(),
        new ChaosOptions(
            Duration.ofSeconds(20),
            seed,
            store.ttl(),
            store,
            3,
            8,
            2,
            PlantedBug.NONE,
            Duration.ofMillis(50),
            false,
            Duration.ZERO,
            false),
        report -> {
          assertThat(report.failures()).as("%s, seed %d", store, seed).isEmpty();
          assertThat(report.history().workIntervals()).isPositive();
          assertThat(report.writes().rejected()).isPositive();
        });
  }

  @TestFactory
  @Tag("full")
  List<DynamicTest> dataLoss_withLongestTtl_allowsNoOverlap() {
    return withDataLoss(
        PlantedBug.NONE,
        report -> {
          assertThat(report.failures()).isEmpty();
          assertThat(report.history().exempt()).isZero();
          assertThat(report.workerStats().get(WorkerStats.RECLAIMED)).isPositive();
        });
  }

  @TestFactory
  @Tag("full")
  List<DynamicTest> dataLoss_withoutLongestTtl_isFound() {
    return withDataLoss(PlantedBug.NO_LONGEST_TTL, reportsFailure("WORK_OVERLAP"));
  }

  private List<DynamicTest> withDataLoss(PlantedBug plantedBug, Consumer<ChaosReport> check) {
    long seed = Depth.seed();
    return Stream.of(ChaosStore.CLUSTER, ChaosStore.SENTINEL, ChaosStore.REDIS_6_2)
        .map(store ->
            start(
                store + " with data loss",
                new ChaosOptions(
                    Duration.ofSeconds(20),
                    seed,
                    ChaosOptions.DATA_LOSS_TTL,
                    store,
                    3,
                    8,
                    2,
                    plantedBug,
                    Duration.ofMillis(50),
                    false,
                    Duration.ZERO,
                    true),
                check))
        .toList();
  }

  @TestFactory
  @Tag("full")
  List<DynamicTest> plantedBugs_areFound() {
    return List.of(
        withPlantedBug(PlantedBug.CLOSE_ON_TERM, reportsFailure("WORK_OVERLAP")),
        withPlantedBug(
            PlantedBug.UNFENCED,
            reportsFailure("LOST_UPDATE").andThen(reportsFailure("VACUOUS: no stale write"))),
        withPlantedBug(PlantedBug.SPLIT, reportsFailure("EXCLUSION")),
        withPlantedBug(PlantedBug.UNLOCKED_READ, reportsFailure("READ_WRITE")),
        withPlantedBug(PlantedBug.EXTRA_PERMIT, reportsFailure("PERMITS")),
        withPlantedBug(PlantedBug.PARTIAL_MULTI, reportsFailure("EXCLUSION")),
        withPlantedBug(PlantedBug.FORGED_TOKEN, reportsFailure("LOST_UPDATE")),
        withPlantedBug(
            PlantedBug.DEAF,
            reportsFailure("EXCLUSION")
                .andThen(report -> assertThat(report.writes().rejected()).isPositive())
                .andThen(report -> assertThat(report.writes().lost()).isZero())));
  }

  private DynamicTest withPlantedBug(PlantedBug plantedBug, Consumer<ChaosReport> check) {
    // CLOSE_ON_TERM is detected only if the next holder acquires the lock while the terminated
    // holder still works. That work lasts at least a quarter of the TTL, so a longer TTL leaves
    // enough time.
    Duration ttl = Duration.ofSeconds(plantedBug == PlantedBug.CLOSE_ON_TERM ? 10 : 3);
    return start(
        ChaosReport.label(plantedBug),
        new ChaosOptions(
            Duration.ofSeconds(1),
            1,
            ttl,
            ChaosStore.REDIS_6_2,
            2,
            8,
            2,
            plantedBug,
            Duration.ofMillis(50),
            false,
            Duration.ZERO,
            false),
        check);
  }

  private static Consumer<ChaosReport> reportsFailure(String prefix) {
    return report -> assertThat(report.failures()).anyMatch(found -> found.startsWith(prefix));
  }

  @Test
  void invalidArguments_exitWithUsageError() {
    assertThat(Chaos.run("--ttl", "30")).isEqualTo(64);
    assertThat(Chaos.run("--ttl", "10ms")).isEqualTo(64);
    assertThat(Chaos.run("--store", "redis-5.0")).isEqualTo(64);
    assertThat(Chaos.run("--plant", "tree")).isEqualTo(64);
    assertThat(Chaos.run("--pace", "1m")).isEqualTo(64);
    assertThat(Chaos.run("--store", "redlock", "--plant", "extra-permit")).isEqualTo(64);
    assertThat(Chaos.run("--store", "redlock", "--lock-cache", "500ms")).isEqualTo(64);
    assertThat(Chaos.run("--lock-cache", "2h")).isEqualTo(64);
    assertThat(Chaos.run("--store", "etcd", "--data-loss")).isEqualTo(64);
    assertThat(Chaos.run("--plant", "no-longest-ttl")).isEqualTo(64);
    assertThat(Chaos.run("--threads", "0")).isEqualTo(64);
  }
}
