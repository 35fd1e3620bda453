package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.spring.starter.libraries.Deployment.eventually;
import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.libraries.Deployment.Failures;
import dev.holdfast.spring.starter.libraries.DynamicBank.Access;
import dev.holdfast.spring.starter.libraries.DynamicBank.Balances;
import dev.holdfast.spring.starter.libraries.DynamicBank.Placement;
import dev.holdfast.testing.server.DatabaseProgram;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Under {@code @DSTransactional}, a shared connection ignores commit, rollback and close. */
class DynamicTransactionTest {

  @Nested
  @Tag("slow")
  class PostgresqlRedis extends Contract {
    PostgresqlRedis() {
      super(POSTGRESQL, Store.REDIS);
    }
  }

  @Nested
  @Tag("full")
  class PostgresqlSql extends Contract {
    PostgresqlSql() {
      super(POSTGRESQL, Store.SQL);
    }
  }

  @Nested
  @Tag("full")
  class MariadbRedis extends Contract {
    MariadbRedis() {
      super(MARIADB, Store.REDIS);
    }
  }

  @Nested
  @Tag("full")
  class MariadbSql extends Contract {
    MariadbSql() {
      super(MARIADB, Store.SQL);
    }
  }

  @Nested
  @Tag("full")
  class MysqlRedis extends Contract {
    MysqlRedis() {
      super(MYSQL, Store.REDIS);
    }
  }

  @Nested
  @Tag("full")
  class MysqlSql extends Contract {
    MysqlSql() {
      super(MYSQL, Store.SQL);
    }
  }

  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  @ExtendWith(SuiteServers.Resolver.class)
  abstract static class Contract {
    private final DatabaseProgram program;
    private final Store store;
    private AccountDatabase database;
    private Deployment deployment;
    private DynamicBank first;
    private DynamicBank second;

    Contract(DatabaseProgram program, Store store) {
      this.program = program;
      this.store = store;
    }

    @BeforeAll
    void start(SuiteServers servers) {
      database = new AccountDatabase(servers.primary(program), "account");
      deployment = new Deployment(servers, database, store);
      first = DynamicBank.start(deployment, Map.of("primary", database.url()));
      second = DynamicBank.start(deployment, Map.of("primary", database.url()));
    }

    @AfterAll
    void stop() {
      if (deployment != null) {
        deployment.close();
      }
    }

    static Stream<Arguments> styles() {
      return Stream.of(Placement.values())
          .flatMap(placement -> Stream.of(Access.values()).map(it -> Arguments.of(placement, it)));
    }

    @ParameterizedTest
    @MethodSource("styles")
    void transfer_thatThrows_isRolledBackWhole(Placement placement, Access access) {
      long from = database.openAccount(100);
      long to = database.openAccount(0);
      RuntimeException failure = new IllegalArgumentException("The account is closed");
      Consumer<Balances> work =
          transfer(from, to)
              .andThen(balances -> {
                throw failure;
              });

      assertThatThrownBy(() -> first.inTransaction(placement, access, from, work))
          .isSameAs(failure);

      assertThat(List.of(database.balance(from), database.balance(to))).containsExactly(100L, 0L);
    }

    @ParameterizedTest
    @MethodSource("styles")
    void transfer_thatReturns_commits(Placement placement, Access access) {
      long from = database.openAccount(100);
      long to = database.openAccount(0);

      first.inTransaction(placement, access, from, transfer(from, to));

      assertThat(List.of(database.balance(from), database.balance(to))).containsExactly(70L, 30L);
    }

    @ParameterizedTest
    @MethodSource("styles")
    void deposits_concurrent_allCount(Placement placement, Access access) {
      long id = database.openAccount(0);

      deployment.concurrently(
          8,
          i -> (i % 2 == 0 ? first : second).inTransaction(placement, access, id, deposit(id, 1)));

      assertThat(database.balance(id)).isEqualTo(8);
    }

    @ParameterizedTest
    @MethodSource("styles")
    void lock_lostAfterTheRead_losesNoUpdate(Placement placement, Access access)
        throws InterruptedException {
      long id = database.openAccount(0);

      Failures failures =
          deployment.overtake(
              pause ->
                  first.inTransaction(
                      placement,
                      access,
                      id,
                      balances -> {
                        long balance = balances.read(id);
                        pause.run();
                        balances.write(id, balance + 100);
                      }),
              () -> second.inTransaction(placement, access, id, deposit(id, 1)));

      assertBalanceAgrees(id, failures);
    }

    @ParameterizedTest
    @MethodSource("styles")
    void lock_lostAfterTheUpdate_losesNoUpdate(Placement placement, Access access)
        throws InterruptedException {
      long id = database.openAccount(0);

      Failures failures =
          deployment.overtake(
              pause ->
                  first.inTransaction(
                      placement, access, id, deposit(id, 100).andThen(balances -> pause.run())),
              () -> second.inTransaction(placement, access, id, deposit(id, 1)));

      assertBalanceAgrees(id, failures);
    }

    @ParameterizedTest
    @EnumSource
    void successor_beforeTheCallersCommit_losesNoUpdate(Access access) {
      long id = database.openAccount(0);
      Runnable next = () -> second.inTransaction(Placement.CALLER, access, id, deposit(id, 1));
      AtomicReference<CompletableFuture<Throwable>> successor = new AtomicReference<>();

      first.inCallersTransaction(() -> {
        first.fenced(access, id, deposit(id, 100));
        successor.set(deployment.runUntilBlocked(next));
      });

      eventually().until(successor.get()::isDone);
      assertBalanceAgrees(id, new Failures(null, successor.get().join()));
    }

    /** The recreated guard row has counted as many commits as the one in the snapshot. */
    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void callersSnapshot_fromBeforeAPruning_losesNoUpdate(boolean prunes, boolean deposits) {
      assumeTrue(store == Store.REDIS, "Only for a guard table");
      Access access = Access.JDBC_TEMPLATE;
      long id = database.openAccount(0);
      Runnable other = () -> second.inTransaction(Placement.METHOD, access, id, deposit(id, 1));
      other.run();
      Runnable caller =
          () -> {
            first.read(id);
            FutureTask<Void> meanwhile =
                new FutureTask<>(() -> {
                  if (prunes) {
                    database.pruneGuardTable();
                  }
                  if (deposits) {
                    other.run();
                  }
                  return null;
                });
            new Thread(meanwhile).start();
            assertThat(meanwhile).succeedsWithin(Duration.ofMinutes(1));
            first.fenced(access, id, deposit(id, 100));
          };

      Throwable failure = catchThrowable(() -> first.inCallersTransaction(caller));

      assertThat(database.balance(id)).isEqualTo((deposits ? 2 : 1) + (failure == null ? 100 : 0));
      if (program != POSTGRESQL && (prunes || deposits)) {
        assertThat(failure).isInstanceOf(LockNotAcquiredException.class);
        first.inTransaction(Placement.CALLER, access, id, deposit(id, 100));
        assertThat(database.balance(id)).isEqualTo(deposits ? 102 : 101);
      } else {
        assertThat(failure).isNull();
      }
    }

    /** The hundreds are the holder's deposit, and the ones are the successor's. */
    private void assertBalanceAgrees(long id, Failures failures) {
      long balance = database.balance(id);
      String outcome = "the balance %d after %s".formatted(balance, failures);
      if (failures.successor() != null) {
        assertThat(failures.successor()).isInstanceOf(LockNotAcquiredException.class);
      }
      assertThat(balance % 100).as(outcome).isEqualTo(failures.successor() == null ? 1 : 0);
      if (failures.holder() == null) {
        assertThat(balance / 100).as(outcome).isOne();
      } else if (failures.holder() instanceof PartialCommitException) {
        assertThat(balance / 100).as(outcome).isBetween(0L, 1L);
      } else {
        assertThat(failures.holder()).isInstanceOf(FencedRollbackException.class);
        assertThat(balance / 100).as(outcome).isZero();
      }
    }

    private static Consumer<Balances> transfer(long from, long to) {
      return deposit(from, -30).andThen(deposit(to, 30));
    }

    private static Consumer<Balances> deposit(long id, long amount) {
      return balances -> balances.write(id, balances.read(id) + amount);
    }
  }
}
