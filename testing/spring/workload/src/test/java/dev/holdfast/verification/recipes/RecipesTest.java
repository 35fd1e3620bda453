package dev.holdfast.verification.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.ProjectFiles;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.cache.Cache;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the services that the manual quotes in two instances, on MySQL and Redis. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RecipesTest {

  private static final int CALLS = 24;
  private static final long BALANCE = 1000;

  // Fewer threads per instance than half of its pool, as REQUIRES_NEW needs.
  private final ExecutorService threads = Executors.newFixedThreadPool(4);

  @AutoClose private RedisServer redis;
  @AutoClose private DatabaseServer database;
  private Instance blue;
  private Instance green;
  private JdbcTemplate jdbc;

  @BeforeAll
  @Timeout(value = 5, unit = TimeUnit.MINUTES)
  void start(@TempDir Path folder) throws IOException {
    Prerequisites.assume(
        DatabaseProgram.MYSQL.isAvailable(), "No MySQL; dev/test --ci installs it");
    redis = RedisServer.start();
    database = DatabaseServer.start(DatabaseProgram.MYSQL);
    String yaml = ProjectFiles.read("docs/recipes.md").split("```(yaml)?", 3)[1];
    Path settings =
        Files.writeString(
            folder.resolve("application.yml"), yaml.replace("redis://localhost:6379", redis.uri()));
    blue = new Instance(settings, database);
    green = new Instance(settings, database);
    jdbc = blue.bean(JdbcTemplate.class);
  }

  @AfterAll
  void stop() {
    try (Instance first = blue;
        Instance second = green) {
      threads.shutdownNow();
    }
  }

  @BeforeEach
  void resetRows() {
    jdbc.update("DELETE FROM purchase");
    jdbc.update("REPLACE INTO product (id, stock) VALUES (1, 5)");
    jdbc.update("REPLACE INTO account (id, balance) VALUES (1, ?), (2, ?)", BALANCE, BALANCE);
  }

  @Test
  void overlappingBookings_storeOneRow() throws Exception {
    jdbc.execute("CREATE TABLE booking (room BIGINT, starts DATE, ends DATE)");
    LocalDate day = LocalDate.of(2030, 1, 1);

    var booked =
        callConcurrently(
            (app, i) -> app.bean(RoomBookings.class).book(12, day, day.plusDays(i + 1L)));

    assertThat(booked).containsOnlyOnce(true);
    assertThat(column("SELECT room FROM booking")).containsExactly(12L);
  }

  @Test
  void timedCharge_writesOnlyIfItGetsTheLock() throws Exception {
    try (Lease other = green.bean(LockClient.class).lock("account:1").acquire()) {
      assertThat(blue.bean(TimedCharges.class).tryCharge(1, 100)).isFalse();
    }
    assertThat(blue.bean(TimedCharges.class).tryCharge(1, 1)).isTrue();

    assertThat(balances()).containsExactly(BALANCE - 1, BALANCE);
  }

  @Test
  void defaults_areReturnedOnlyWhileTheLockIsBusy() throws Exception {
    BusyReports reports = blue.bean(BusyReports.class);
    try (Lease other = green.bean(LockClient.class).lock("report:7").acquire()) {
      assertThat(reports.build(7)).isEqualTo("Report 7 is being built");
      assertThat(reports.buildWithTemplate(7)).isEqualTo("Report 7 is being built");
      assertThat(reports.buildOrEmpty(7)).isEmpty();
    }
    assertThat(reports.build(7)).isEqualTo("Report 7");
    assertThat(reports.buildWithTemplate(7)).isEqualTo("Report 7");
    assertThat(reports.buildOrEmpty(7)).contains("Report 7");
  }

  @Test
  void stock_isSoldExactly_andOncePerCustomer() throws Exception {
    var sold = callConcurrently((app, i) -> app.bean(StockSales.class).sell(1, i / 2));

    assertThat(sold).filteredOn(yes -> yes).hasSize(5);
    assertThat(customers()).hasSize(5).doesNotHaveDuplicates();
    assertThat(column("SELECT stock FROM product")).containsExactly(0L);
  }

  @Test
  void sellerThatLosesItsLock_doesNotSellTheLastItemAgain() {
    jdbc.update("UPDATE product SET stock = 1");
    blue.beforeNextUpdate(
        () -> takeOver("product:1", () -> green.bean(StockSales.class).sell(1, 2)));

    assertThatThrownBy(() -> blue.bean(StockSales.class).sell(1, 1))
        .isInstanceOf(FencedRollbackException.class);

    assertThat(customers()).containsExactly(2L);
  }

  @Test
  void oppositeTransfers_allComplete() throws Exception {
    runConcurrently((app, i) -> {
      app.bean(AccountTransfers.class).transfer(1, 2, 3);
      app.bean(AccountTransfers.class).transfer(2, 1, 2);
    });

    assertThat(balances()).containsExactly(BALANCE - CALLS, BALANCE + CALLS);
  }

  @Test
  void lockKeptByTheCallersTransaction_losesNoUpdate_andRollsBackTogether() throws Exception {
    jdbc.execute(
        "ALTER TABLE purchase ADD CONSTRAINT payer FOREIGN KEY (customer_id) REFERENCES account (id)");
    try {
      runConcurrently((app, i) -> app.bean(PaidOrders.class).order(1, 1, 1));
    } finally {
      jdbc.execute("ALTER TABLE purchase DROP FOREIGN KEY payer");
    }
    blue.bean(TransactionTemplate.class)
        .executeWithoutResult(status -> {
          blue.bean(NestedCharges.class).charge(1, 100);
          status.setRollbackOnly();
        });

    assertThat(balances()).containsExactly(BALANCE - CALLS, BALANCE);
    assertThat(customers()).hasSize(CALLS);
  }

  @Test
  void lockKeptByACallerAtRepeatableRead_isRefused() {
    assertThatThrownBy(
            () -> afterReadingTheAccount(blue, () -> blue.bean(NestedCharges.class).charge(1, 1)))
        .isInstanceOf(LockedDeclarationException.class);

    assertThat(balances()).containsExactly(BALANCE, BALANCE);
  }

  @Test
  void separateTransactions_underACallerThatHasRead_loseNoUpdate() throws Exception {
    runConcurrently((app, i) ->
        afterReadingTheAccount(app, () -> app.bean(NestedCharges.class).chargeSeparately(1, 1)));

    assertThat(balances()).containsExactly(BALANCE - CALLS, BALANCE);
  }

  @Test
  void portedTryLock_sellsExactlyTheStock() throws Exception {
    var sold =
        callConcurrently((app, i) -> assertDoesNotThrow(() -> app.bean(PortedSales.class).sell(1)));

    assertThat(sold).filteredOn(yes -> yes).hasSize(5);
    assertThat(column("SELECT stock FROM product")).containsExactly(0L);
  }

  @Test
  void submission_canFollowAFailure_butNotASuccess() {
    FormSubmissions first = blue.bean(FormSubmissions.class);
    assertThatThrownBy(() -> first.submit(9, () -> jdbc.execute("DELETE FROM missing")))
        .isInstanceOf(DataAccessException.class);

    green.bean(FormSubmissions.class).submit(9, purchase(green, 1));

    assertThatThrownBy(() -> first.submit(9, purchase(blue, 2)))
        .isInstanceOf(LockNotAcquiredException.class);
    assertThat(customers()).containsExactly(1L);
  }

  @Test
  void cache_isFilledOnce_andAHitNeedsNoLock() throws Exception {
    Cache shared = new ConcurrentMapCache("prices");
    var lock = green.bean(LockClient.class).lock("fill:prices:tea");
    AtomicInteger loads = new AtomicInteger();
    Supplier<String> load =
        () -> {
          await("the other instance has missed too").until(() -> !lock.inspect().queue().isEmpty());
          return "load " + loads.incrementAndGet();
        };

    var values = callConcurrently((app, i) -> app.bean(CacheFiller.class).get(shared, "tea", load));

    assertThat(values).containsOnly("load 1");
    try (Lease other = lock.acquire()) {
      assertThat(blue.bean(CacheFiller.class).get(shared, "tea", load)).isEqualTo("load 1");
    }
  }

  @Test
  void cachedNull_isNotLoadedAgain() {
    Cache shared = new ConcurrentMapCache("missing");

    assertThat(blue.bean(CacheFiller.class).get(shared, "tea", () -> null)).isNull();
    assertThat(green.bean(CacheFiller.class).get(shared, "tea", () -> "again")).isNull();
  }

  @Test
  @Tag("full")
  void longWork_keepsItsLockBeyondTheSessionTtl() {
    var lock = green.bean(LockClient.class).lock("import");
    Duration work = Duration.ofSeconds(40);
    Runnable slow = () -> await().during(work).atMost(work.multipliedBy(2)).until(lock::isLocked);

    blue.bean(LongImport.class).importAll(List.of(purchase(blue, 1), slow, purchase(blue, 2)));

    assertThat(customers()).containsExactly(1L, 2L);
  }

  @Test
  void longWork_isInterruptedByALoss_andStartsNoFurtherBatch() {
    Runnable losing =
        () -> {
          Future<?> _ =
              threads.submit(() -> green.bean(LockClient.class).lock("import").forceUnlock());
          assertThatThrownBy(() -> new CountDownLatch(1).await())
              .isInstanceOf(InterruptedException.class);
        };
    AtomicBoolean continued = new AtomicBoolean();
    List<Runnable> batches = List.of(purchase(blue, 1), losing, () -> continued.set(true));

    assertThatThrownBy(() -> blue.bean(LongImport.class).importAll(batches))
        .isInstanceOf(PartialCommitException.class);

    assertThat(continued).isFalse();
    assertThat(customers()).containsExactly(1L);
  }

  @Test
  void retryAfterALoss_chargesOnce_andKeepsTheOtherHoldersUpdate() {
    blue.beforeNextUpdate(
        () -> takeOver("account:1", () -> green.bean(Boot4Charges.class).charge(1, 100)));

    blue.bean(Boot4Charges.class).charge(1, 1);

    assertThat(balances()).containsExactly(BALANCE - 101, BALANCE);
  }

  @Test
  void outboxOnPartitions_sendsEachMessageOnce() {
    jdbc.execute("CREATE TABLE outbox (part INT, id BIGINT, PRIMARY KEY (part, id))");
    jdbc.execute("CREATE TABLE sent (id BIGINT)");
    blue.bean(OutboxWorkers.class);
    green.bean(OutboxWorkers.class);
    await().atMost(Duration.ofMinutes(1)).until(() -> ownedPartitions(green) == 8);
    for (int id = 0; id < CALLS; id++) {
      jdbc.update("INSERT INTO outbox VALUES (?, ?)", id % 16, id);
    }
    await().atMost(Duration.ofMinutes(1)).until(() -> column("SELECT id FROM outbox").isEmpty());

    assertThat(column("SELECT id FROM sent")).hasSize(CALLS).doesNotHaveDuplicates();
  }

  private static int ownedPartitions(Instance app) {
    return app.bean(LockClient.class).partitionStatus().get(0).owned().size();
  }

  /** Revokes the lock, and completes the next holder's work on another thread. */
  private void takeOver(String name, Runnable work) {
    assertThat(green.bean(LockClient.class).lock(name).forceUnlock()).isTrue();
    assertThat(threads.submit(work)).succeedsWithin(Duration.ofMinutes(1));
  }

  private static void afterReadingTheAccount(Instance app, Runnable work) {
    app.bean(TransactionTemplate.class)
        .executeWithoutResult(status -> {
          assertThat(app.bean(AccountRepository.class).findById(1L)).isPresent();
          work.run();
        });
  }

  private static Runnable purchase(Instance app, long customer) {
    return () -> app.bean(PurchaseRepository.class).save(new Purchase(1, customer));
  }

  private <T> List<T> callConcurrently(BiFunction<Instance, Integer, T> call) throws Exception {
    List<Callable<T>> calls = new ArrayList<>();
    for (int i = 0; i < CALLS; i++) {
      int number = i;
      calls.add(() -> call.apply(number % 2 == 0 ? blue : green, number));
    }
    List<T> results = new ArrayList<>();
    for (Future<T> result : threads.invokeAll(calls)) {
      results.add(result.get());
    }
    return results;
  }

  private void runConcurrently(BiConsumer<Instance, Integer> call) throws Exception {
    callConcurrently((app, i) -> {
      call.accept(app, i);
      return true;
    });
  }

  private List<Long> balances() {
    return column("SELECT balance FROM account ORDER BY id");
  }

  private List<Long> customers() {
    return column("SELECT customer_id FROM purchase ORDER BY id");
  }

  private List<Long> column(String query) {
    return jdbc.queryForList(query, Long.class);
  }
}
