package dev.holdfast.spring.starter.fenced;

import static dev.holdfast.guard.testing.Work.deposit;
import static dev.holdfast.guard.testing.Work.on;
import static dev.holdfast.guard.testing.Work.onAnotherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.PartlyCommittedException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.PGConnection;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** {@link FencedDatabase} together with fenced methods, and on a data source bean. */
@Tag("slow")
class PlainCallsTest {

  private static final Duration WAIT = Duration.ofMinutes(1);

  private String url;
  private Bank bank;
  private LockClient locks;
  private FencedDatabase database;

  private void start(Database product, Store store) {
    url = product.create();
    bank = new Bank.Setup(url, Access.JDBC).store(store).start();
    bank.openAccount("a");
    bank.openAccount("b");
    locks = bank.context.getBean(LockClient.class);
    database = FencedDatabase.of(bank.pool);
  }

  @AfterEach
  void stop() {
    if (bank != null) {
      try (Bank closed = bank) {
        closed.assertNothingLeaks();
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"MEMORY", "SQL"})
  void plainSuccessor_stopsAFencedMethod(Store store) throws Exception {
    start(Database.POSTGRESQL, store);
    try (LockClient other =
        LockClient.connect(store == Store.SQL ? url : "memory://" + UUID.randomUUID())) {
      Runnable takeOver =
          () -> {
            if (store == Store.SQL) {
              bank.endSession();
            } else {
              other.raiseTokens(Bank.lease().fencingToken());
            }
            assertThatCode(() ->
                    onAnotherThread(
                        () -> database.call(other.lock("a"), WAIT, it -> deposit(it, "a"))))
                .doesNotThrowAnyException();
          };
      assertThatThrownBy(
              () -> bank.calls.transactional("a", () -> bank.deposit("a", 100, takeOver)))
          .isInstanceOf(FencedRollbackException.class);
    }
    assertThat(bank.committedBalance("a")).isOne();
  }

  @Test
  void nestedCallThatWouldWaitForTheOuterLock_isRefused() {
    start(Database.POSTGRESQL, Store.MEMORY);
    assertThatThrownBy(() ->
            database.run(
                locks.lock("a"),
                outer -> database.run(locks.lock("a"), Duration.ofHours(1), it -> {})))
        .hasMessageContaining("the call around it holds");
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 0, "b", 0));
  }

  @Test
  void nestedCallAfterTheOuterLockIsLost_doesNotCommit_andTheEarlierCommitIsReported() {
    start(Database.POSTGRESQL, Store.MEMORY);
    FencedDatabase onBean = FencedDatabase.of(bank.jdbc.getDataSource());
    assertThatThrownBy(() ->
            database.run(
                locks.lock("a"),
                outer -> {
                  onBean.run(locks.lock("b"), it -> deposit(it, "b"));
                  bank.recordHigherToken("a");
                  onBean.run(locks.lock("b"), it -> deposit(it, "b"));
                }))
        .isInstanceOf(PartlyCommittedException.class);
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 0, "b", 1));
  }

  @Test
  void fencedMethodThatLosesItsLock_rollsBack_andReportsTheCommitOfItsPlainCall() {
    start(Database.POSTGRESQL, Store.MEMORY);
    FencedDatabase onBean = FencedDatabase.of(bank.jdbc.getDataSource());
    assertThatThrownBy(() ->
            bank.calls.transactional(
                "c",
                () -> {
                  bank.deposit("a", 1);
                  assertThatCode(() -> onBean.run(Bank.lease(), it -> deposit(it, "b")))
                      .doesNotThrowAnyException();
                  bank.recordHigherToken("c");
                }))
        .isInstanceOf(PartialCommitException.class);
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 0, "b", 1));
  }

  @ParameterizedTest
  @CsvSource({"MEMORY, nothing", "SQL, nothing", "MEMORY, schema", "MEMORY, setting"})
  void driversObjectThatIsKeptAcrossACommit_staysFenced(Store store, String next) throws Exception {
    start(Database.POSTGRESQL, store);
    Function<Runnable, FencedDatabase.Action<RuntimeException>> twoChunks =
        between ->
            it -> {
              Connection driver = (Connection) it.unwrap(PGConnection.class);
              deposit(driver, "a");
              String schema = it.getSchema();
              it.commit();
              if (next.equals("schema")) {
                it.setSchema(schema);
              } else if (next.equals("setting")) {
                on(it).execute("SET LOCAL work_mem = '8MB'");
              }
              between.run();
              deposit(driver, "b");
            };
    database.run(locks.lock("a"), twoChunks.apply(() -> {}));
    assertThatThrownBy(
            () -> database.run(locks.lock("a"), twoChunks.apply(() -> bank.recordHigherToken("a"))))
        .isInstanceOf(PartlyCommittedException.class);
    assertThatThrownBy(() ->
            bank.calls.programmatic(
                "b",
                () ->
                    bank.jdbc.execute((Connection it) -> {
                      it.setAutoCommit(false);
                      twoChunks.apply(() -> bank.recordHigherToken("b")).run(it);
                      it.commit();
                      return true;
                    })))
        .isInstanceOf(PartialCommitException.class);
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 3, "b", 1));
  }

  @Test
  void fencedMethodInsideAPlainCall_isRefused() {
    start(Database.H2, Store.MEMORY);
    assertThatThrownBy(() ->
            database.run(
                locks.lock("a"), it -> bank.calls.transactional("b", () -> bank.add("b", 1))))
        .hasMessageContaining("inside a FencedDatabase call");
    assertThat(bank.committedBalance("b")).isZero();
  }

  @Test
  void nestedCallUnderTheSameHold_doesNotFailTheOuterSnapshot() throws Exception {
    start(Database.POSTGRESQL, Store.MEMORY);
    DistributedLock lock = locks.lock("a");
    lock.lock();
    try {
      FencedDatabase.of(bank.jdbc.getDataSource())
          .run(
              lock,
              outer -> {
                outer.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
                deposit(outer, "a");
                database.run(lock, inner -> deposit(inner, "b"));
                outer.createStatement().getConnection().close();
              });
    } finally {
      lock.unlock();
    }
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 1, "b", 1));
  }

  @Test
  void callersTransaction_isRefused_andStaysIntact() {
    start(Database.MARIADB, Store.MEMORY);
    FencedDatabase joining =
        FencedDatabase.of(new TransactionAwareDataSourceProxy(bank.jdbc.getDataSource()));
    bank.transaction(() -> {
      bank.add("b", 1);
      assertThatThrownBy(() -> joining.run(locks.lock("a"), it -> deposit(it, "a")))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("open transaction");
      assertThat(bank.committedBalance("b")).isZero();
    });
    assertThat(Site.rows(bank.externalJdbc)).isEqualTo(Map.of("a", 0, "b", 1));
  }

  @ParameterizedTest
  @CsvSource({"H2, MEMORY", "POSTGRESQL, SQL"})
  void callThatWouldWaitForItsFencedMethod_isRefusedAtOnce(Database product, Store store) {
    start(product, store);
    DistributedLock both = locks.multiLock(List.of(locks.lock("a"), locks.lock("b")));
    bank.calls.transactional(
        "a",
        () ->
            assertThatThrownBy(
                    () -> database.run(both, Duration.ofHours(1), it -> deposit(it, "a")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("lock 'a', which the call around it holds"));
    assertThat(bank.committedBalance("a")).isZero();
    assertThat(both.isLocked()).isFalse();
  }
}
