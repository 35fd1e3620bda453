package dev.holdfast.spring.boot;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.Partition;
import dev.holdfast.PartitionStatus;
import dev.holdfast.Partitions;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.boot.TestContexts.LockedService;
import dev.holdfast.spring.partition.PartitionMembers;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.NestedExceptionUtils;

/** When the members of {@code HoldfastTemplate.partitions} join and leave. */
class PartitionsLifecycleTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @ImportAutoConfiguration({
    HoldfastAutoConfiguration.class,
    HoldfastDisabledAutoConfiguration.class
  })
  static class Application {}

  static class Child {}

  private final String store = "memory://" + UUID.randomUUID();
  private final List<String> events = new CopyOnWriteArrayList<>();

  private static SpringApplicationBuilder builder(Class<?> source) {
    return new SpringApplicationBuilder(source)
        .web(WebApplicationType.NONE)
        .bannerMode(Banner.Mode.OFF)
        .logStartupInfo(false)
        .registerShutdownHook(false);
  }

  private ConfigurableApplicationContext run(
      Consumer<GenericApplicationContext> beans, String... properties) {
    ApplicationContextInitializer<GenericApplicationContext> initializer = beans::accept;
    return builder(Application.class)
        .initializers(initializer)
        .properties("holdfast.url=" + store)
        .properties(properties)
        .run();
  }

  /** Adds a member that starts while its bean is created. */
  private static Consumer<GenericApplicationContext> member(
      Function<HoldfastTemplate, Partitions> start) {
    return it ->
        it.registerBean(Partitions.class, () -> start.apply(it.getBean(HoldfastTemplate.class)));
  }

  private static Partitions startIdle(HoldfastTemplate holdfast) {
    return holdfast.partitions("outbox", 2).start(PartitionsLifecycleTest::idle);
  }

  private static void idle(Partition partition) throws InterruptedException {
    partition.sleep(Duration.ofDays(1));
  }

  private static List<String> joined(ApplicationContext context) {
    return context.getBean(LockClient.class).partitionStatus().stream()
        .map(PartitionStatus::name)
        .toList();
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(5)).atMost(TIMEOUT).until(condition);
  }

  @Test
  void member_joinsAfterTheRunners_evenIfAChildIsReadyEarlier() {
    Consumer<GenericApplicationContext> runner =
        context ->
            context.registerBean(
                ApplicationRunner.class,
                () ->
                    arguments -> {
                      builder(Child.class).parent(context).run().close();
                      events.add("joined " + joined(context));
                      events.add(context.getBean(Partitions.class).status().name());
                    });
    try (var context =
        run(
            member(PartitionsLifecycleTest::startIdle).andThen(runner),
            "holdfast.key-prefix=eu:")) {
      assertThat(events).containsExactly("joined []", "eu:outbox");
      assertThat(joined(context)).containsExactly("eu:outbox");
    }
  }

  @Test
  void withoutSpringApplication_memberJoinsAfterTheRefresh_ofItsOwnContext() {
    TestContexts.runner()
        .withPropertyValues("holdfast.url=" + store)
        .withInitializer(it -> {
          var context = (GenericApplicationContext) it;
          member(PartitionsLifecycleTest::startIdle).accept(context);
          context.registerBean(SmartLifecycle.class, () -> new LastToStart(context));
        })
        .run(context -> assertThat(joined(context)).containsExactly("outbox"));
    assertThat(events).containsExactly("joined []");
  }

  /** Refreshes a child context at the very end of its own context's refresh. */
  private final class LastToStart implements SmartLifecycle {
    private final ApplicationContext context;

    LastToStart(ApplicationContext context) {
      this.context = context;
    }

    @Override
    public void start() {
      // It has the same phase, so Spring may not have started it yet.
      context.getBean(PartitionMembers.class).start();
      try (var child = new GenericApplicationContext(context)) {
        child.refresh();
      }
      events.add("joined " + joined(context));
    }

    @Override
    public void stop() {}

    @Override
    public boolean isRunning() {
      return false;
    }
  }

  @Test
  void lazyApplication_joinsAtOnce_whenItIsReady() {
    try (var context = run(it -> {}, "spring.main.lazy-initialization=true")) {
      Partitions member = startIdle(context.getBean(HoldfastTemplate.class));
      assertThat(joined(context)).containsExactly("outbox");
      member.close();
      until(() -> joined(context).isEmpty());
    }
  }

  @Test
  void memberThatIsClosedEarly_neverJoins() {
    Function<HoldfastTemplate, Partitions> start =
        holdfast -> {
          Partitions member = startIdle(holdfast);
          member.close();
          return member;
        };
    try (var context = run(member(start))) {
      assertThat(joined(context)).isEmpty();
      assertThat(context.getBean(Partitions.class).closeAsync()).isCompleted();
    }
  }

  @Test
  @Tag("slow")
  void stoppedContext_leaves_andJoinsAgainWhenItStarts() {
    Function<HoldfastTemplate, Partitions> start =
        it -> it.partitions("outbox", 1).start(partition -> events.add("working"));
    try (var context = run(member(start))) {
      context.stop();
      until(() -> joined(context).isEmpty());
      context.getBean(HoldfastTemplate.class).partitions("late", 1).start(it -> idle(it));
      assertThat(joined(context)).isEmpty();

      events.clear();
      context.start();
      assertThat(joined(context)).containsExactlyInAnyOrder("outbox", "late");
      until(() -> events.contains("working"));
      assertThat(context.getBean(Partitions.class).status().members()).isOne();
    }
  }

  @Test
  void anotherCount_failsTheStartup() {
    try (LockClient other = LockClient.connect(store)) {
      other.partitions("outbox", 3).start(PartitionsLifecycleTest::idle);

      assertThatThrownBy(() -> run(member(PartitionsLifecycleTest::startIdle)))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("this member has 2 partitions, but the group is running with 3");
    }
  }

  @Test
  void badArguments_failAtTheCall() {
    try (var context = run(it -> {})) {
      HoldfastTemplate holdfast = context.getBean(HoldfastTemplate.class);

      assertThatIllegalArgumentException().isThrownBy(() -> holdfast.partitions(" ", 1));
      assertThatIllegalArgumentException().isThrownBy(() -> holdfast.partitions("a", 0));
      assertThatIllegalArgumentException().isThrownBy(() -> holdfast.partitions("a", 1025));
      assertThatIllegalArgumentException()
          .isThrownBy(() -> holdfast.partitions("a", 1).stopTimeout(Duration.ZERO));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "holdfast.enabled=true, no JDBC or JPA transaction manager",
    "holdfast.enabled=false, Holdfast is disabled"
  })
  void groupThatCannotBeFenced_failsTheStartup(String property, String reason) {
    var fenced = member(it -> it.partitions("outbox", 1).fenced().start(partition -> {}));

    assertThatThrownBy(() -> run(fenced, property))
        .satisfies(failure ->
            assertThat(NestedExceptionUtils.getMostSpecificCause(failure))
                .isInstanceOf(LockedDeclarationException.class)
                .hasMessageContaining(reason));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void close_drainsAllGroupsTogether_beforeAnyBeanIsDestroyed(boolean enabled) throws Exception {
    CountDownLatch started = new CountDownLatch(2);
    CountDownLatch stopping = new CountDownLatch(2);
    Thread closing = Thread.currentThread();
    Consumer<GenericApplicationContext> beans =
        it -> {
          it.registerBean(LockedService.class);
          it.registerBean(DisposableBean.class, () -> () -> events.add("destroyed"));
        };
    try (var context = run(beans, "holdfast.enabled=" + enabled)) {
      LockedService service = context.getBean(LockedService.class);
      for (String group : List.of("first", "second")) {
        context
            .getBean(HoldfastTemplate.class)
            .partitions(group, 1)
            .start(partition -> {
              started.countDown();
              idle(partition);
              stopping.countDown();
              stopping.await();
              until(() -> closing.getState() != Thread.State.RUNNABLE);
              service.run();
              events.add("last step");
            });
      }
      assertThat(started.await(TIMEOUT.toSeconds(), SECONDS)).isTrue();
    }
    assertThat(events).containsExactly("last step", "last step", "destroyed");
  }

  @Test
  @Tag("slow")
  void workerThatIgnoresTheStop_delaysTheCloseOnlyByTheShutdownTimeout() throws Exception {
    CountDownLatch started = new CountDownLatch(1);
    Semaphore finish = new Semaphore(0);
    Function<HoldfastTemplate, Partitions> start =
        it ->
            it.partitions("outbox", 1)
                .stopTimeout(Duration.ofDays(1))
                .start(partition -> {
                  started.countDown();
                  finish.acquireUninterruptibly();
                });
    var context = run(member(start), "holdfast.shutdown-timeout=50ms");
    try {
      assertThat(started.await(TIMEOUT.toSeconds(), SECONDS)).isTrue();
      CompletableFuture.runAsync(context::close, it -> new Thread(it).start())
          .get(TIMEOUT.toSeconds(), SECONDS);
    } finally {
      finish.release();
    }
  }

  @Test
  void member_keepsTheJvmAlive_untilItsContextCloses() {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    List<Thread> added;
    try (var context = run(member(PartitionsLifecycleTest::startIdle))) {
      context.stop();
      added =
          Thread.getAllStackTraces().keySet().stream()
              .filter(it -> it.getName().equals("holdfast-keep-alive") && !before.contains(it))
              .toList();
      assertThat(added).singleElement().matches(it -> !it.isDaemon());
    }
    until(() -> !added.get(0).isAlive());
  }

  @Test
  @Tag("slow")
  void disabled_runsAllPartitions_withoutLeases() {
    Set<String> failures = ConcurrentHashMap.newKeySet();
    Function<HoldfastTemplate, Partitions> start =
        it ->
            it.partitions("outbox", 2)
                .start(partition -> {
                  try {
                    partition.lease();
                  } catch (IllegalStateException disabled) {
                    failures.add(disabled.getMessage());
                  }
                });
    try (var context = run(member(start), "holdfast.enabled=false")) {
      until(() -> failures.size() == 2);
      assertThat(failures).allMatch(it -> it.endsWith("has no lease: Holdfast is disabled"));
      assertThat(context.getBeanNamesForType(LockClient.class)).isEmpty();
    }
  }
}
