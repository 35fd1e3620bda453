package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.intercept.WaitObserver;
import dev.holdfast.spring.shutdown.GuardedCalls;
import dev.holdfast.testing.LogCapture;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * Tests {@code @Locked(atLeast = ...)}, the minimum hold: the lock stays held for at least that
 * long, even if the method returns earlier.
 */
class JobsTest {

  private final String store = "memory://" + UUID.randomUUID();

  static class Jobs {
    @Locked(name = "plain", atLeast = "1h")
    public void plain() {}

    @Locked(name = "fair", atLeast = "1h", atMost = "1h", fair = true)
    public void fair() {}

    @Locked(name = "read", atLeast = "1h", mode = Locked.Mode.READ)
    public void read() {}

    @Locked(name = "stage", atLeast = "1h")
    public CompletableFuture<String> stage() {
      return CompletableFuture.completedFuture("done");
    }
  }

  @Test
  void minimumHold_outlivesTheApplication() {
    try (LockClient other = LockClient.connect(store)) {
      try (var context = TestApplication.start(store, Jobs.class)) {
        Jobs jobs = context.getBean(Jobs.class);
        jobs.plain();
        jobs.fair();
        jobs.read();
        jobs.stage().join();
      }
      assertThat(List.of("plain", "fair", "read", "stage"))
          .noneMatch(name -> other.lock(name).tryLock());
    }
  }

  static class StopsAfterAcquiring {
    @Bean
    WaitObserver stopping(GuardedCalls calls) {
      return (call, outcome, parent) -> outcome.whenComplete((_, _) -> calls.stop());
    }
  }

  @Test
  void jobThatGetsItsLockDuringShutdown_runs_andKeepsItsMinimumHold() {
    try (LockClient other = LockClient.connect(store);
        var context = TestApplication.start(store, Jobs.class, StopsAfterAcquiring.class)) {
      context.getBean(Jobs.class).plain();
      assertThat(other.lock("plain").isLocked()).isTrue();
    }
  }

  static class Periodic {
    @Scheduled(fixedRate = 1000)
    @Locked("job")
    public void rate() {}

    @Scheduled(cron = "@daily")
    @Scheduled(fixedDelayString = "1s")
    @Locked("job")
    public void delay() {}

    @Scheduled(cron = "@daily")
    @Locked("job")
    public void cron() {}

    @Scheduled(fixedRate = 1000)
    @Locked(name = "job", atLeast = "900ms")
    public void once() {}

    @Scheduled(fixedRate = 1000)
    @Locked(name = "job", atLeast = "0")
    public void everywhere() {}
  }

  @Test
  void periodicJobWithoutMinimumHold_logsAWarningAtStartup() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      TestApplication.start(store, Periodic.class).close();
      assertThat(warnings.messages())
          .allMatch(text -> text.contains("has no atLeast"))
          .map(text -> text.substring(0, text.indexOf(' ')))
          .containsExactlyInAnyOrder("Periodic.rate()", "Periodic.delay()");
    }
  }
}
