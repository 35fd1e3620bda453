package dev.holdfast.spring.starter.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.ManualPage;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.RedisServer;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Follows the advice on renaming a lock and on porting other locks, and counts rows or runs. */
@Tag("slow")
class MigrationAdviceTest {
  private static final ManualPage GUIDE = ManualPage.read("docs/migrating.md");
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @RegisterExtension final LogCapture log = LogCapture.inEachTest("dev.holdfast.spring.report");

  private final RedisServer redis = RedisServer.start();
  private final List<AnnotationConfigApplicationContext> instances = new ArrayList<>();
  private final AtomicInteger runs = new AtomicInteger();

  @AfterEach
  void close() {
    instances.forEach(AnnotationConfigApplicationContext::close);
    redis.close();
  }

  private AnnotationConfigApplicationContext instance(String... properties) {
    var context = new AnnotationConfigApplicationContext();
    instances.add(context);
    TestPropertyValues.of(properties).and("holdfast.url=" + redis.uri()).applyTo(context);
    context.register(AdvisedApplication.AutoConfigured.class);
    return context;
  }

  /** One method in the three versions of two deploys. */
  static class Slots {
    @Locked(name = "slot:#{${before}}", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
    public void before(Object key, Runnable work) {
      work.run();
    }

    @Locked(
        names = {"slot:#{${kept}}", "slot:#{${after}}"},
        waitFor = "0",
        ifBusy = Locked.IfBusy.SKIP,
        fenced = true)
    public void both(Object key, Runnable work) {
      work.run();
    }

    @Locked(names = "slot:#{${after}}", waitFor = "0", ifBusy = Locked.IfBusy.SKIP, fenced = true)
    public void after(Object key, Runnable work) {
      work.run();
    }
  }

  public static class OldNames {
    public String of(Object key) {
      return "a" + key + 1;
    }
  }

  /** {@code kept} is the old expression as it is listed in names. */
  record Rename(Object key, String before, String kept, String after, boolean changesName) {}

  static List<Rename> renames() {
    String plain = "#p0.stripTrailingZeros().toPlainString()";
    return List.of(
        new Rename(Date.from(Instant.EPOCH), "#p0", "#p0", "#p0.getTime()", true),
        new Rename(new BigDecimal("7.00"), "#p0", "#p0", plain, true),
        new Rename(new BigDecimal("7"), "#p0", "#p0", plain, false),
        new Rename(Optional.of(7), "#p0", "#p0.toString()", "#p0.orElseThrow()", true),
        new Rename(List.of(1, 2), "#p0", "#p0.toString()", "#p0", true),
        new Rename(null, "'a' + #p0 + 1", "@oldNames.of(#p0)", "'a' + (#p0 ?: 'none') + 1", true));
  }

  @ParameterizedTest
  @MethodSource("renames")
  void bothNames_excludeTheVersionsBeforeAndAfter(Rename rename) {
    UserSchema database = UserSchema.create(DatabaseProgram.MARIADB);
    var context =
        instance(
            "before=" + rename.before,
            "kept=" + rename.kept,
            "after=" + rename.after,
            "holdfast.jdbc.initialize-schema=always");
    context.registerBean(
        DataSource.class,
        () -> new DriverManagerDataSource(database.url(), database.name(), UserSchema.PASSWORD));
    context.registerBean(
        JdbcTransactionManager.class,
        () -> new JdbcTransactionManager(context.getBean(DataSource.class)));
    context.registerBean("oldNames", OldNames.class);
    context.register(Slots.class);
    context.refresh();
    Slots slots = context.getBean(Slots.class);
    var jdbc = new JdbcTemplate(context.getBean(DataSource.class));
    jdbc.execute("CREATE TABLE booking (id INT)");
    Consumer<Runnable> before = work -> slots.before(rename.key, work);
    Consumer<Runnable> both = work -> slots.both(rename.key, work);
    Consumer<Runnable> after = work -> slots.after(rename.key, work);

    assertThat(bookAtOnce(jdbc, before, after)).isEqualTo(rename.changesName ? 2 : 1);
    assertThat(log.lines())
        .singleElement()
        .asString()
        .contains(
            "list both the old and the new form in names",
            "append .toString()",
            "let a bean method return");
    for (Consumer<Runnable> other : List.of(before, after)) {
      assertThat(bookAtOnce(jdbc, both, other)).isOne();
      assertThat(bookAtOnce(jdbc, other, both)).isOne();
    }
  }

  private static int bookAtOnce(
      JdbcTemplate jdbc, Consumer<Runnable> first, Consumer<Runnable> second) {
    Runnable book = () -> jdbc.update("INSERT INTO booking VALUES (1)");
    first.accept(() -> {
      CompletableFuture.runAsync(() -> second.accept(book), it -> new Thread(it).start()).join();
      book.run();
    });
    return jdbc.update("DELETE FROM booking");
  }

  @Test
  void portedSetNx_thatSkipsItsRelease_endsAtTheOldExpiry() throws InterruptedException {
    assertThat(GUIDE.block("Hand-written SET NX")).contains(".leaseTime(expiry)");
    String address = redis.uri().replace("redis:", "redis-plain:");
    String key = "order:42";
    Duration expiry = Duration.ofSeconds(2);
    try (LockClient locks = LockClient.connect(address);
        LockClient other = LockClient.connect(address);
        Lease withoutExpiry = locks.lock("order:43").acquire()) {
      // was: SET key value NX PX expiry
      Optional<Lease> acquired = locks.lock(key).leaseTime(expiry).tryAcquire(Duration.ZERO);
      assertThat(acquired).isPresent();

      other.lock(key).acquire(PATIENCE).close();
      assertThat(other.lock(withoutExpiry.name()).tryAcquire(Duration.ZERO)).isEmpty();
    }
  }

  static class Exports {
    private final AtomicInteger runs;

    Exports(AtomicInteger runs) {
      this.runs = runs;
    }

    @Locked(name = "export", atLeast = "5m", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
    public void export() {
      writeFiles();
    }

    @Locked(name = "literal-port", atLeast = "100ms")
    public void exportWithDefaults() {
      writeFiles();
    }

    private void writeFiles() {
      runs.incrementAndGet();
    }
  }

  @EnableScheduling
  record Delegator(Exports exports, CountDownLatch returned) {
    @Scheduled(fixedRate = 3_600_000)
    void trigger() {
      exports.export();
      returned.countDown();
    }
  }

  private void startThreeInstances(Consumer<AnnotationConfigApplicationContext> beans) {
    assertThat(GUIDE.find("(?s)## ShedLock(.*?)\n## "))
        .contains("without its own `@Scheduled` also needs `waitFor = \"0\", ifBusy = SKIP`");
    for (int i = 0; i < 3; i++) {
      var context = instance();
      context.registerBean(Exports.class, () -> new Exports(runs));
      beans.accept(context);
      context.refresh();
    }
  }

  private int runsOf(Consumer<ApplicationContext> job) {
    List<Future<?>> calls = new ArrayList<>();
    for (var context : instances) {
      calls.add(
          context
              .getBean(ThreadPoolTaskScheduler.class)
              .schedule(() -> job.accept(context), Instant.now()));
    }
    calls.forEach(it -> assertThat(it).succeedsWithin(PATIENCE));
    return runs.getAndSet(0);
  }

  @Test
  void jobThatIsScheduledInCode_runsOnce_onlyIfItSkipsWithoutWaiting() {
    startThreeInstances(it -> it.registerBean(ThreadPoolTaskScheduler.class));
    assertThat(runsOf(it -> it.getBean(Exports.class).exportWithDefaults())).isEqualTo(3);
    assertThat(runsOf(it -> it.getBean(Exports.class).export())).isOne();
    assertThat(runsOf(it -> exportWith(it.getBean(HoldfastTemplate.class)))).isOne();
  }

  private void exportWith(HoldfastTemplate holdfast) {
    var _ =
        holdfast
            .lock("template")
            .atLeast(Duration.ofMinutes(5))
            .waitFor(Duration.ZERO)
            .tryRun(runs::incrementAndGet);
  }

  @Test
  void jobThatAScheduledMethodCalls_runsOnce() throws InterruptedException {
    var returned = new CountDownLatch(3);
    startThreeInstances(it ->
        it.registerBean(Delegator.class, () -> new Delegator(it.getBean(Exports.class), returned)));
    assertThat(returned.await(1, TimeUnit.MINUTES)).isTrue();
    assertThat(runs).hasValue(1);
  }
}
