package dev.holdfast.spring.starter.getlock;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS;

import dev.holdfast.Lease;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.aopalliance.intercept.MethodInterceptor;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.task.TaskDecorator;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.async.WebAsyncTask;
import org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody;

/** A task never unlocks its fenced lock. Its thread then runs later tasks. */
@Tag("slow")
@TestInstance(PER_CLASS)
@SuppressWarnings("LockNotBeforeTry") // The missing unlock is the subject.
class FencedLockTasksTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long SHORT_LEASE = 500;

  enum Kind {
    SCHEDULED,
    CONFIGURED,
    QUALIFIED,
    LATE,
    ASYNC,
    CALLABLE,
    WEB_ASYNC_TASK,
    STREAMING
  }

  /** The work that the tests have for the next task of each kind. */
  static final class Work {
    private final Map<Kind, Queue<Runnable>> queues = new ConcurrentHashMap<>();

    Queue<Runnable> of(Kind kind) {
      return queues.computeIfAbsent(kind, it -> new ConcurrentLinkedQueue<>());
    }

    String run(Kind kind) {
      Runnable next = of(kind).poll();
      if (next != null) {
        next.run();
      }
      return "done";
    }
  }

  /** No proxy could serve this class. */
  @EnableScheduling
  record Jobs(Work work) implements SchedulingConfigurer {
    @Scheduled(fixedDelay = 10)
    @SuppressWarnings("UnusedMethod") // Spring calls it.
    private void poll() {
      work.run(Kind.SCHEDULED);
    }

    @Override
    public void configureTasks(ScheduledTaskRegistrar registrar) {
      registrar.addFixedRateTask(() -> work.run(Kind.CONFIGURED), Duration.ofMillis(10));
    }
  }

  @Lazy
  record LateJob(Work work) {
    @Scheduled(fixedDelay = 10)
    void poll() {
      work.run(Kind.LATE);
    }
  }

  record QualifiedJob(Work work) {
    @Bean(defaultCandidate = false)
    static ThreadPoolTaskScheduler reports() {
      return new ThreadPoolTaskScheduler();
    }

    @Bean
    static ThreadPoolTaskScheduler taskScheduler() {
      return new ThreadPoolTaskScheduler();
    }

    @Scheduled(fixedDelay = 10, scheduler = "reports")
    void poll() {
      work.run(Kind.QUALIFIED);
    }
  }

  static class OwnScheduler implements SchedulingConfigurer {
    volatile ScheduledTaskRegistrar registrar;
    final ThreadPoolTaskScheduler own = new ThreadPoolTaskScheduler();

    @Bean
    ThreadPoolTaskScheduler own() {
      return own;
    }

    @Bean
    static ThreadPoolTaskScheduler taskScheduler() {
      return new ThreadPoolTaskScheduler();
    }

    @Override
    public void configureTasks(ScheduledTaskRegistrar registrar) {
      this.registrar = registrar;
      registrar.setScheduler(own);
    }
  }

  /** Like ShedLock's scheduler proxy, which recognizes a job by its class. */
  static class AdvisedScheduler {
    final List<Object> jobs = new CopyOnWriteArrayList<>();

    @Bean
    TaskScheduler taskScheduler() {
      var factory = new ProxyFactory(new ThreadPoolTaskScheduler());
      factory.addAdvice(
          (MethodInterceptor)
              call -> {
                if (call.getMethod().getName().startsWith("schedule")) {
                  jobs.add(call.getArguments()[0]);
                }
                return call.proceed();
              });
      return (TaskScheduler) factory.getProxy();
    }
  }

  @EnableAsync
  static class Background {
    @Async
    public void run(Runnable work) {
      work.run();
    }

    @Async
    @Transactional
    public CompletableFuture<Void> inTransaction(ThrowingCallable work) {
      Shop.run(work);
      return CompletableFuture.completedFuture(null);
    }
  }

  static class Decorator implements TaskDecorator {
    final AtomicInteger tasks = new AtomicInteger();

    @Override
    public Runnable decorate(Runnable task) {
      tasks.incrementAndGet();
      return task;
    }
  }

  @RestController
  record Controller(Work work) {
    @GetMapping("/CALLABLE")
    Callable<String> callable() {
      return () -> work.run(Kind.CALLABLE);
    }

    @GetMapping("/WEB_ASYNC_TASK")
    WebAsyncTask<String> task() {
      return new WebAsyncTask<>(() -> work.run(Kind.WEB_ASYNC_TASK));
    }

    @GetMapping("/STREAMING")
    StreamingResponseBody stream() {
      return out -> work.run(Kind.STREAMING);
    }
  }

  private final HttpClient http = HttpClient.newHttpClient();
  private String database;
  private Shop web;

  @BeforeAll
  void start() {
    database = Database.POSTGRESQL.create();
    web =
        start(
            List.of(LateJob.class, Background.class, Decorator.class, Controller.class),
            "spring.main.web-application-type=servlet");
    var _ = web.bean(LateJob.class);
  }

  private Shop start(List<Class<?>> beans, String... properties) {
    List<Class<?>> all = new ArrayList<>(List.of(Work.class, Jobs.class));
    all.addAll(beans);
    List<String> settings =
        new ArrayList<>(
            List.of(
                "holdfast.url=memory:",
                "server.address=127.0.0.1",
                "server.port=0",
                "spring.task.execution.pool.core-size=1"));
    settings.addAll(List.of(properties));
    return new Shop(database, Access.JDBC, all, settings.toArray(String[]::new)).fenced(true);
  }

  @AfterAll
  void stop() throws Exception {
    Shop.closeAll(web, http);
  }

  @ParameterizedTest
  @EnumSource(names = "QUALIFIED", mode = EnumSource.Mode.EXCLUDE)
  void missedUnlock_failsNoLaterTask(Kind kind) throws Exception {
    int decorated = web.bean(Decorator.class).tasks.get();
    boolean scheduled = kind.compareTo(Kind.ASYNC) < 0;

    assertThat(missUnlocks(web, kind, scheduled ? Kind.SCHEDULED : Kind.ASYNC))
        .containsExactly(scheduled ? "scheduling-1" : "task-1");
    if (!scheduled) {
      assertThat(web.bean(Decorator.class).tasks).hasValueGreaterThan(decorated);
    }
  }

  @Test
  void jobThatRemembersItsLock_isRejectedAfterALossBetweenItsRuns() throws Exception {
    String id = web.newProduct();
    ThrowingCallable sell = () -> web.transaction(() -> web.sell(id));
    var kept = new AtomicReference<Lease>();
    run(web, Kind.SCHEDULED, () -> kept.set(lock(web, id, -1)));
    run(web, Kind.SCHEDULED, sell);

    assertThat(web.holdfast.getLock(id).forceUnlock()).isTrue();
    await().until(() -> !kept.get().isHeld());

    run(web, Kind.CONFIGURED, sell);
    ThrowingCallable rejected =
        () ->
            assertThatThrownBy(sell)
                .isInstanceOf(PartialCommitException.class)
                .hasMessageContainingAll(id, "has not unlocked");
    run(web, Kind.SCHEDULED, rejected);
    run(web, Kind.SCHEDULED, rejected);
    assertThat(web.stored(id)).isEqualTo(2);

    run(web, Kind.SCHEDULED, () -> web.withLock(id, sell));
    run(web, Kind.SCHEDULED, sell);
    assertThat(web.stored(id)).isEqualTo(4);
  }

  @Test
  void asyncMethodThatOutlivesItsLease_doesNotCommitItsTransaction() {
    String id = web.newProduct();
    Background background = web.bean(Background.class);

    CompletableFuture<Void> late =
        background.inTransaction(() -> {
          Lease lease = lock(web, id, 2 * SHORT_LEASE);
          web.sell(id);
          await().until(() -> !lease.isHeld());
        });

    assertThat(late)
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withCauseInstanceOf(FencedRollbackException.class);
    assertThat(background.inTransaction(() -> web.sell(id))).succeedsWithin(TIMEOUT);
    assertThat(web.stored(id)).isEqualTo(1);
  }

  @Test
  void qualifiedScheduler_runsItsJob_whichKeepsItsNameAndCanBeCancelled() throws Exception {
    try (Shop shop = start(List.of(QualifiedJob.class))) {
      assertThat(missUnlocks(shop, Kind.QUALIFIED, Kind.QUALIFIED)).containsExactly("reports-1");

      Set<ScheduledTask> tasks = shop.bean(ScheduledTaskHolder.class).getScheduledTasks();
      assertThat(tasks).map(Object::toString).contains(QualifiedJob.class.getName() + ".poll");
      tasks.forEach(it -> it.cancel(false));
      assertThat(tasks).allMatch(it -> it.nextExecution() == null);
      assertThat(AopUtils.isAopProxy(shop.bean(TaskScheduler.class))).isFalse();
    }
  }

  @Test
  void configurersScheduler_runsTheJobs_andKeepsItsClass() throws Exception {
    try (Shop shop = start(List.of(OwnScheduler.class))) {
      assertThat(missUnlocks(shop, Kind.SCHEDULED, Kind.CONFIGURED)).containsExactly("own-1");
      assertThat(shop.bean(OwnScheduler.class).registrar.getScheduler())
          .isInstanceOf(ThreadPoolTaskScheduler.class);
    }
  }

  @Test
  void adviceOnTheScheduler_seesTheOriginalJobs() throws Exception {
    try (Shop shop = start(List.of(AdvisedScheduler.class))) {
      assertThat(missUnlocks(shop, Kind.SCHEDULED, Kind.CONFIGURED)).hasSize(1);
      assertThat(shop.bean(AdvisedScheduler.class).jobs)
          .hasSize(2)
          .allMatch(it -> it.getClass().getName().startsWith("org.springframework."));
    }
  }

  /** With virtual threads, the jobs with a fixed delay still share one thread. */
  @Test
  void virtualThreadsAndLazyInitialization_changeNothing() throws Exception {
    try (Shop shop =
        start(
            List.of(),
            "spring.threads.virtual.enabled=true",
            "spring.main.lazy-initialization=true")) {
      assertThat(missUnlocks(shop, Kind.SCHEDULED, Kind.SCHEDULED)).hasSize(1);
    }
  }

  /** Returns the names of the threads that have run the tasks. */
  private Set<String> missUnlocks(Shop shop, Kind job, Kind unrelated) throws Exception {
    Set<String> threads = ConcurrentHashMap.newKeySet();
    String id = shop.newProduct();
    ThrowingCallable sell = () -> shop.transaction(() -> shop.sell(id));
    var forgotten = new AtomicReference<Lease>();
    // The first sale also loads classes, which must not use up a lease time.
    threads.add(run(shop, job, () -> shop.withLock(id, sell)));

    threads.add(run(shop, job, () -> forgotten.set(lock(shop, id, SHORT_LEASE))));
    await().until(() -> !forgotten.get().isHeld());
    threads.add(run(shop, unrelated, sell));
    threads.add(
        run(
            shop,
            job,
            () -> {
              Lease lease = lock(shop, id, SHORT_LEASE);
              await().until(() -> !lease.isHeld());
              assertThatThrownBy(sell).isInstanceOf(FencedRollbackException.class);
            }));
    assertThat(shop.stored(id)).isEqualTo(2);

    threads.add(run(shop, unrelated, sell));
    threads.add(run(shop, job, () -> shop.withLease(id, 60_000, sell)));
    assertThat(shop.stored(id)).isEqualTo(4);
    return threads;
  }

  private static Lease lock(Shop shop, String id, long millis) throws InterruptedException {
    HoldfastLock lock = shop.holdfast.getLock(id).fenced();
    // The store ends a lease a moment after its holder has given it up.
    assertThat(lock.tryLock(TIMEOUT.toMillis(), millis, MILLISECONDS)).isTrue();
    return lock.currentLease().orElseThrow();
  }

  private String run(Shop shop, Kind kind, ThrowingCallable work) throws Exception {
    Work tasks = shop.bean(Work.class);
    CompletableFuture<String> thread =
        CompletableFuture.supplyAsync(
            () -> {
              Shop.run(work);
              return Thread.currentThread().getName();
            },
            tasks.of(kind)::add);
    if (kind == Kind.ASYNC) {
      shop.bean(Background.class).run(() -> tasks.run(kind));
    } else if (kind.compareTo(Kind.ASYNC) > 0) {
      String port = shop.bean(Environment.class).getRequiredProperty("local.server.port");
      var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/" + kind));
      assertThat(http.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(200);
    }
    return thread.get(TIMEOUT.toMillis(), MILLISECONDS);
  }
}
