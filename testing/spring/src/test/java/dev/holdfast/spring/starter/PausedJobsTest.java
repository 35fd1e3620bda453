package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import reactor.core.publisher.Mono;

/** Jobs that are due while a fresh Redis pauses its grants. */
@Tag("slow")
class PausedJobsTest {

  private static final long HOUR = 3_600_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> JOBS = List.of("blocking", "async", "reactive", "leased");

  private final Logger logger = Logger.getLogger("dev.holdfast.store.support.PauseWait");
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final List<String> runs = new CopyOnWriteArrayList<>();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final RedisServer redis = RedisServer.builder().firstStart().start();

  @EnableLocked
  @EnableAsync
  @EnableScheduling
  static class Application {}

  static class Jobs {
    private final List<String> runs;

    Jobs(List<String> runs) {
      this.runs = runs;
    }

    @Scheduled(fixedDelay = HOUR)
    @Locked(name = "blocking", atLeast = "5m")
    public void blocking() {
      runs.add("blocking");
    }

    @Async
    @Scheduled(fixedDelay = HOUR)
    @Locked(name = "async", atLeast = "5m")
    public void async() {
      runs.add("async");
    }

    @Scheduled(fixedDelay = HOUR)
    @Locked(
        names = {"reactive-1", "reactive-2"},
        atLeast = "5m")
    public Mono<Void> reactive() {
      return Mono.fromRunnable(() -> runs.add("reactive"));
    }

    /** Both times are shorter than the pause. */
    @Scheduled(fixedDelay = HOUR)
    @Locked(name = "leased", atLeast = "6s", atMost = "6s")
    public void leased() {
      Locks.currentLease().orElseThrow().requireRemaining(Duration.ZERO);
      runs.add("leased");
    }

    @Locked(name = "unscheduled", waitFor = "0")
    public void unscheduled() {}
  }

  @BeforeEach
  void captureWarnings() {
    logger.setFilter(entry -> warnings.add(entry.getMessage()));
  }

  @AfterEach
  void tearDown() {
    logger.setFilter(null);
    redis.close();
  }

  private AnnotationConfigApplicationContext start(String options) {
    var scheduler = new ThreadPoolTaskScheduler();
    scheduler.setPoolSize(JOBS.size());
    scheduler.setErrorHandler(failures::add);
    var context = new AnnotationConfigApplicationContext();
    context.register(Application.class);
    context.registerBean(ThreadPoolTaskScheduler.class, () -> scheduler);
    context.registerBean(
        LockClient.class, () -> LockClient.connect(redis.uri() + options + "&local=false"));
    context.registerBean(Jobs.class, () -> new Jobs(runs));
    context.refresh();
    return context;
  }

  private static boolean hasFinished(AnnotationConfigApplicationContext context) {
    var threads = context.getBean(ThreadPoolTaskScheduler.class).getScheduledThreadPoolExecutor();
    return threads.getCompletedTaskCount() == JOBS.size() + 1; // @Async adds a task.
  }

  @Test
  void twoInstances_runEachJobOnce() {
    try (var first = start("?ttl=5s&longestTtl=5s");
        var second = start("?ttl=5s&longestTtl=5s")) {
      await().atMost(TIMEOUT).until(() -> hasFinished(first) && hasFinished(second));
      assertThat(runs).containsExactlyInAnyOrderElementsOf(JOBS);
      assertThat(failures).isEmpty();
    }
  }

  @Test
  @Tag("full")
  void pauseThatEndsEarly_startsTheJobsEarly() {
    try (var context = start("?longestTtl=10m");
        RawRedis raw = redis.raw()) {
      await().atMost(TIMEOUT).until(() -> warnings.size() == JOBS.size());
      // As if the last awaited client had returned.
      raw.command("HDEL", "{hf:0}:g", "*");
      await().atMost(TIMEOUT).until(() -> hasFinished(context));
      assertThat(runs).containsExactlyInAnyOrderElementsOf(JOBS);
    }
  }

  @Test
  @Tag("full")
  void contextClose_endsTheWait_whichADirectCallNeverBegins() {
    try (var context = start("?longestTtl=10m")) {
      assertThatThrownBy(context.getBean(Jobs.class)::blocking)
          .isInstanceOf(StoreUnavailableException.class);
      await().atMost(TIMEOUT).until(() -> warnings.size() == JOBS.size() || !failures.isEmpty());
      assertThat(failures).isEmpty();
    }
    // Only "blocking" and "leased" throw on the scheduler's threads and reach its error handler.
    // After its shutdown timeout, Spring would interrupt the jobs, which is another exception.
    assertThat(failures).hasSize(2).hasOnlyElementsOfType(StoreUnavailableException.class);
    assertThat(warnings).hasSameSizeAs(JOBS).allMatch(it -> it.contains("the pause ends in"));
    assertThat(runs).isEmpty();
  }

  @Test
  @Tag("full")
  void otherCalls_keepTheirLimits() {
    try (var context = start("?longestTtl=10m")) {
      Jobs jobs = context.getBean(Jobs.class);
      assertThatThrownBy(jobs::unscheduled).isInstanceOf(StoreUnavailableException.class);
      assertThatThrownBy(jobs.reactive()::block).isInstanceOf(StoreUnavailableException.class);
    }
  }
}
