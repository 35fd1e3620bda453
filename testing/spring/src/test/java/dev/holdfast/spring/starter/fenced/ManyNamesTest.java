package dev.holdfast.spring.starter.fenced;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.testing.CiCases;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Fenced calls with 1,000 names. */
@Tag("slow")
class ManyNamesTest {

  private static final int SIZE = 1_000;

  /** Every {@code step}th account from {@code first} on. */
  private static List<String> ids(int first, int step, int count) {
    return IntStream.range(0, count).mapToObj(i -> "k%04d".formatted(first + i * step)).toList();
  }

  private static void openAccounts(Bank bank, int count) {
    List<String> rows = ids(0, 1, count).stream().map(id -> "('" + id + "', 0)").toList();
    bank.externalJdbc.update("INSERT INTO account (id, balance) VALUES " + String.join(",", rows));
  }

  private static int total(Bank bank) {
    return bank.externalJdbc.queryForObject("SELECT sum(balance) FROM account", Integer.class);
  }

  /** The stack is too small for even two frames for each name. */
  private static Future<?> start(Runnable call) {
    FutureTask<Boolean> task = new FutureTask<>(call, true);
    new Thread(null, task, "small-stack", 256 * 1024).start();
    return task;
  }

  private static int roundTrips(Bank bank, List<String> ids) throws Exception {
    AtomicInteger count = new AtomicInteger();
    bank.spy.listener = (step, connection) -> count.incrementAndGet();
    start(() -> bank.calls.several(ids, () -> bank.deposit(ids.get(0), 1))).get(100, SECONDS);
    bank.spy.listener = SpyDataSource.NONE;
    return count.get();
  }

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, JDBC, MEMORY",
    "MARIADB, JDBC, MEMORY",
    "POSTGRESQL, JPA, SQL",
    "MARIADB, JDBC, SQL"
  })
  @CiCases("MARIADB, JDBC, MEMORY")
  void batches_loseNoUpdate_andEveryNameIsFenced(Database database, Access access, Store store)
      throws Exception {
    try (Bank bank = new Bank.Setup(database.create(), access).store(store).start()) {
      openAccounts(bank, 2 * SIZE);
      // The first two insert their guard rows between each other's. The third overlaps with both.
      List<Future<?>> calls = new ArrayList<>();
      for (List<String> ids : List.of(ids(0, 2, SIZE), ids(1, 2, SIZE), ids(SIZE, 1, SIZE))) {
        calls.add(
            start(() -> bank.calls.several(ids, () -> ids.forEach(id -> bank.deposit(id, 1)))));
      }
      for (Future<?> call : calls) {
        call.get(100, SECONDS);
      }
      assertThat(total(bank)).isEqualTo(3 * SIZE);

      List<String> ids = ids(0, 1, SIZE);
      int few = roundTrips(bank, ids.subList(0, SIZE / 10));
      int many = roundTrips(bank, ids);
      assertThat(many).isLessThanOrEqualTo(Math.min(10 * few, SIZE / 5));

      JoiningCalls joining = bank.context.getBean(JoiningCalls.class);
      Runnable joins = () -> joining.fencedAll(ids, () -> bank.deposit(ids.get(0), 1));
      start(() -> bank.transaction(joins)).get(100, SECONDS);
      assertThat(total(bank)).isEqualTo(3 * SIZE + 3);

      String stale = ids.get(SIZE / 2);
      Runnable overtaken =
          () -> {
            bank.deposit(ids.get(0), 1);
            bank.recordHigherToken(stale);
          };
      assertThatThrownBy(() -> bank.calls.several(ids, overtaken))
          .isInstanceOfSatisfying(
              FencedRollbackException.class, it -> assertThat(it.lockName()).isEqualTo(stale));
      assertThat(total(bank)).isEqualTo(3 * SIZE + 3);
      assertThat(bank.locks().status().held()).isEmpty();
      bank.assertNothingLeaks();
    }
  }

  @Test
  void jpaProviderThatBypassesTheProxy_recordsEachTokenOnce() throws Exception {
    Bank.Setup setup = new Bank.Setup(Database.POSTGRESQL.create(), Access.JPA);
    try (Bank bank = setup.manuallyWired(true).start()) {
      openAccounts(bank, 1);
      List<String> ids = ids(0, 1, SIZE);
      AtomicInteger count = new AtomicInteger();
      bank.withOpenInView(
          ids.get(0),
          () -> {
            bank.spy.listener = (step, connection) -> count.incrementAndGet();
            bank.calls.several(ids, () -> bank.deposit(ids.get(0), 1));
          });
      assertThat(count).hasValueLessThan(SIZE / 5);
      assertThat(total(bank)).isOne();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  @Tag("full")
  void plainCallAndGuard_recordEveryToken(Database database) throws Exception {
    try (Bank bank = new Bank.Setup(database.create(), Access.JDBC).start()) {
      openAccounts(bank, 1);
      DistributedLock all =
          bank.locks().multiLock(ids(0, 1, SIZE).stream().map(bank.locks()::lock).toList());
      FencedDatabase.of(bank.pool)
          .run(all, it -> it.createStatement().execute("UPDATE account SET balance = 1"));
      assertThat(total(bank)).isOne();

      try (var lease = all.acquire(Duration.ZERO);
          Connection connection = bank.spy.getConnection()) {
        connection.setAutoCommit(false);
        JdbcGuard.create().check(connection, lease);
        connection.commit();
        for (String id : ids(0, SIZE - 1, 2)) {
          assertThat(Bank.acceptedToken(bank.externalJdbc, id)).isEqualTo(lease.fencingToken(id));
        }
      }
    }
  }

  /** The tokens take several round trips, between which their rows are locked. */
  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  @CiCases("POSTGRESQL")
  void holderThatPausesWhileItRecordsItsTokens_isEndedByTheIdleTimeout(Database database) {
    Bank.Setup setup = new Bank.Setup(database.create(), Access.JDBC);
    try (Bank bank = setup.with("holdfast.fencing.idle-timeout=1s").start()) {
      openAccounts(bank, 1);
      List<String> ids = ids(0, 1, 200);
      bank.calls.several(ids, () -> bank.deposit(ids.get(0), 1));
      AtomicInteger trips = new AtomicInteger();
      List<Future<?>> successor = new ArrayList<>();
      bank.spy.listener =
          (step, connection) -> {
            if (step.contains("holdfast_guard") && trips.incrementAndGet() == 2) {
              successor.add(start(() -> bank.recordHigherToken(ids.get(0))));
              assertThat(successor.get(0)).succeedsWithin(Duration.ofSeconds(20));
            }
          };

      assertThatThrownBy(() -> bank.calls.several(ids, () -> bank.deposit(ids.get(0), 1)))
          .isInstanceOf(RuntimeException.class);

      assertThat(successor).singleElement().matches(Future::isDone);
      assertThat(total(bank)).isOne();
    }
  }
}
