package dev.holdfast.redis.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The grace period assumes that a replaced primary of a Cluster acknowledges no write later than 3
 * s after a client reaches its successor. These tests check that the recommended server settings
 * achieve this when all links of the primary fail together.
 *
 * <p>{@code -Dfailover.survey=RUNS} prints the figures of that many concurrent runs, also for
 * settings that are not recommended.
 */
@Tag("full")
class IsolatedPrimaryTest {

  private static final String SURVEY = "failover.survey";
  private static final Duration OVERLAP_MAX = Duration.ofSeconds(3);

  @ParameterizedTest(name = "node timeout {0} s")
  @ValueSource(ints = {2, 6})
  void cluster_withANodeTimeoutOfAtMostSixSeconds_stopsWritesInTime(int nodeTimeout)
      throws Exception {
    assertStopsInTime(measureCluster(nodeTimeout));
  }

  @ParameterizedTest(name = "node timeout {0} s")
  @ValueSource(ints = 15)
  @EnabledIfSystemProperty(named = SURVEY, matches = "\\d+")
  void cluster_withOtherSettings_stopsWritesAfterTheNodeTimeout(int nodeTimeout) throws Exception {
    // A ping can be due only after half of the timeout.
    Duration timeout = Duration.ofSeconds(nodeTimeout);
    assertThat(measureCluster(nodeTimeout))
        .allSatisfy(run ->
            assertThat(run.lastOldWrite())
                .isBetween(
                    timeout.minusSeconds(1), timeout.plus(timeout.dividedBy(2)).plusSeconds(1)));
  }

  private static void assertStopsInTime(List<WriteOverlap> runs) {
    assertThat(runs)
        .allSatisfy(run -> {
          assertThat(run.lastOldWrite()).as("writes after the cut").isPositive();
          assertThat(run.overlap()).as("%s", run).isLessThanOrEqualTo(OVERLAP_MAX);
        });
  }

  private static List<WriteOverlap> measureCluster(int nodeTimeout) throws Exception {
    return measure(
        "Cluster, node timeout %d s".formatted(nodeTimeout),
        () -> new ClusterDeployment(Duration.ofSeconds(nodeTimeout), 1));
  }

  private static List<WriteOverlap> measure(String settings, Supplier<Deployment> start)
      throws Exception {
    // Skips the test from its own thread if the server is missing.
    ServerUnderTest.version();
    Callable<WriteOverlap> run = () -> measureOnce(start);
    List<WriteOverlap> runs = new ArrayList<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<WriteOverlap> result :
          threads.invokeAll(Collections.nCopies(Integer.getInteger(SURVEY, 3), run))) {
        runs.add(result.get());
      }
    } finally {
      threads.shutdownNow();
    }
    if (System.getProperty(SURVEY) != null) {
      runs.forEach(result -> System.out.println(settings + ": " + result));
    }
    return runs;
  }

  private static WriteOverlap measureOnce(Supplier<Deployment> start) throws InterruptedException {
    try (Deployment deployment = start.get()) {
      deployment.awaitReplication();
      // The result depends on where the cut falls between the servers' periodic pings.
      Thread.sleep(ThreadLocalRandom.current().nextLong(3_000));
      return WriteOverlap.measure(deployment);
    }
  }
}
