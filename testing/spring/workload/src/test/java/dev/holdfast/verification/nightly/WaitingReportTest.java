package dev.holdfast.verification.nightly;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.testing.server.DatabaseProgram;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Shows the costs and limits of the printed waitFor and atLeast. Each test lasts for that wait. */
@Tag("slow")
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WaitingReportTest {

  private static final String JOB = "buildReport";

  @AutoClose private JobDeployment deployment;
  private List<JobInstance> all;

  @BeforeAll
  @Timeout(value = 5, unit = TimeUnit.MINUTES)
  void start(@TempDir Path folder) throws Exception {
    deployment = new JobDeployment(DatabaseProgram.POSTGRESQL);
    deployment.start(folder);
    all = deployment.instances;
  }

  @BeforeEach
  void reset() {
    try (LockClient client = deployment.connect()) {
      client.lock("report").forceUnlock(); // ends the previous test's minimum hold
    }
    deployment.jdbc.update("DELETE FROM report");
    all.forEach(JobInstance::forgetOutput);
  }

  @Test
  void noFault_runsOnceAndOccupiesTheOtherSchedulersForTheWholeWait() {
    all.get(0).trigger(JOB);
    all.get(0).awaitOutput("ended " + JOB);
    long start = System.nanoTime();

    runToTheEnd(all.subList(1, 3));

    assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(59));
    assertThat(deployment.reports(JOB)).isOne();
  }

  @Test
  void outageBeyondTheWait_missesTheRun() throws Exception {
    deployment.redis.kill();

    runToTheEnd(all);
    deployment.redis.restartWithoutData();
    deployment.awaitGrants();

    assertThat(all).allMatch(instance -> instance.hasPrinted("StoreUnavailableException"));
    assertThat(deployment.reports(JOB)).isZero();
  }

  @Test
  @Order(Integer.MAX_VALUE) // saves a restart
  void killInMidRun_missesTheRun() {
    JobInstance first = all.get(0);
    first.ask("arm " + Breakpoints.Place.BEFORE_REPORT);
    first.trigger(JOB);
    first.awaitOutput("stopped");

    first.process().kill();
    runToTheEnd(all.subList(1, 3));

    assertThat(deployment.reports(JOB)).isZero();
  }

  private static void runToTheEnd(List<JobInstance> instances) {
    instances.forEach(instance -> instance.trigger(JOB));
    instances.forEach(instance -> instance.awaitOutput("ended " + JOB));
  }
}
