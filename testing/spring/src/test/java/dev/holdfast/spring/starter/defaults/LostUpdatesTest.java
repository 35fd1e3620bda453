package dev.holdfast.spring.starter.defaults;

import static dev.holdfast.spring.starter.getlock.Threads.fromFourThreads;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.Depth;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;

/** With no settings, a write under a lock commits before the next holder reads, or not at all. */
@Tag("slow")
class LostUpdatesTest {

  @Nested
  class PostgresqlJpa extends Contract {
    PostgresqlJpa() {
      super(Database.POSTGRESQL, Access.JPA);
    }

    /** Its lock belongs to the session, and so outlasts each of the procedure's transactions. */
    @Test
    void procedureThatCommits_isAwaitedUntilItsEnd() {
      Database.jdbc(url)
          .execute(
              "CREATE PROCEDURE store_sold_late(n INT, k VARCHAR(40)) LANGUAGE plpgsql AS 'BEGIN"
                  + " COMMIT; PERFORM pg_sleep(0.5); UPDATE product SET sold = n WHERE id = k; END'");
      String id = shop.newProduct();
      var successor = new AtomicReference<Successor>();

      Throwable failure =
          catchThrowable(() ->
              Form.TEMPLATE.run(
                  shop,
                  id,
                  () -> {
                    int sold = jdbc.queryForObject(READ, Integer.class, id);
                    Stall.IN_COMMIT.plan(() -> {
                      revoke(id);
                      successor.set(new Successor(rival, id, id).awaitItsRead());
                    });
                    jdbc.update("CALL store_sold_late(?, ?)", sold + 1, id);
                  }));

      assertThat(successor.get().sale).succeedsWithin(TIMEOUT);
      assertThat(shop.stored(id)).as("after %s", failure).isEqualTo(2);
    }
  }

  @Nested
  class MariadbJdbc extends Contract {
    MariadbJdbc() {
      super(Database.MARIADB, Access.JDBC);
    }
  }

  @Nested
  class MysqlMybatis extends Contract {
    MysqlMybatis() {
      super(Database.MYSQL, Access.MYBATIS);
    }
  }

  @Nested
  @Tag("full")
  class MysqlJpa extends Contract {
    MysqlJpa() {
      super(Database.MYSQL, Access.JPA);
    }
  }

  @Nested
  @Tag("full")
  class PgBouncerJdbc extends Contract {
    PgBouncerJdbc() {
      super(Database.PGBOUNCER, Access.JDBC);
    }
  }

  /**
   * Stalls a sale until a successor has its lock, and checks the row and the report.
   *
   * @param lock takes the lock, and passes its name to the work
   * @param loss takes the lock with that name from its holder
   */
  static void overtake(
      Shop shop,
      Shop rival,
      String id,
      Sale sale,
      Stall stall,
      Consumer<Consumer<String>> lock,
      Consumer<String> loss) {
    var successor = new AtomicReference<Successor>();
    Consumer<String> pause =
        name -> {
          loss.accept(name);
          successor.set(new Successor(rival, name, id).awaitItsRead());
          if (stall == Stall.AFTER_READ) {
            successor.get().sale.join();
          }
        };

    Throwable failure =
        catchThrowable(() ->
            sale.run(
                shop,
                id,
                work ->
                    lock.accept(name -> {
                      stall.plan(() -> pause.accept(name));
                      work.run();
                    })));

    String label = "%s, %s, which threw %s".formatted(sale, stall, failure);
    assertThat(successor.get()).as(label).isNotNull();
    assertThat(successor.get().sale).as(label).succeedsWithin(Shops.TIMEOUT);
    assertThat(shop.stored(id)).as(label).isEqualTo(stall == Stall.IN_COMMIT ? 2 : 1);
    if (stall == Stall.AFTER_READ) {
      assertThat(failure).as(label).isInstanceOf(LockLostException.class).hasMessageContaining(id);
      if (sale != Sale.AFTER_COMMIT_CALLBACK) {
        assertThat(failure).as(label).hasMessageNotContaining("Do not retry");
      }
    } else if (failure != null) {
      assertThat(failure)
          .as(label)
          .isInstanceOf(LockLostException.class)
          .hasMessageContaining("Do not retry");
    }
  }

  abstract static class Contract extends Shops {
    Contract(Database database, Access access) {
      super(database, access);
    }

    /** Below full depth, the forms take turns, except for the two most common sales. */
    Stream<Arguments> sales() {
      List<Arguments> cases = new ArrayList<>();
      List<Form> turns = new ArrayList<>(Form.BLOCKING);
      for (Sale sale : Sale.values()) {
        Collections.rotate(turns, 1);
        for (Form form : Form.values()) {
          boolean selected =
              Depth.isFull() || sale.compareTo(Sale.AUTO_COMMIT) <= 0 || form == turns.getFirst();
          if (selected
              && sale.isAvailable()
              && (!sale.isInCaller() || Form.BLOCKING.contains(form))) {
            // Behind a pooler, a procedure cannot have the database's lock.
            boolean onlyLease = sale == Sale.PROCEDURE && database == Database.PGBOUNCER;
            Stream.of(Stall.values())
                .filter(it -> !(onlyLease && it == Stall.IN_COMMIT))
                .forEach(it -> cases.add(Arguments.of(form, sale, it)));
          }
        }
      }
      return cases.stream();
    }

    @ParameterizedTest
    @MethodSource("sales")
    void revokedHolder_commitsBeforeItsSuccessorReads_orNotAtAll(
        Form form, Sale sale, Stall stall) {
      String id = shop.newProduct();
      overtake(shop, rival, id, sale, stall, work -> form.runNamed(shop, id, work), this::revoke);
    }

    /** The cases wait together. A caller's commit is missing, because its lease is extended. */
    @Test
    void expiredHolder_commitsBeforeItsSuccessorReads_orNotAtAll() {
      List<CompletableFuture<Void>> cases = new ArrayList<>();
      for (Form form : Form.BLOCKING) {
        for (Sale sale : List.of(Sale.TRANSACTION, Sale.AUTO_COMMIT, Sale.IN_CALLER)) {
          boolean inCommit = !sale.isInCaller() && cases.size() % 2 == 0;
          String id = shop.newProduct();
          cases.add(
              inBackground(() ->
                  overtake(
                      shop,
                      rival,
                      id,
                      sale,
                      inCommit ? Stall.IN_COMMIT : Stall.AFTER_READ,
                      work -> form.runWithLeaseTime(shop, id, () -> work.accept(id)),
                      _ -> {})));
        }
      }
      awaitAll(cases);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = ".*IN_CALLER")
    void lockInsideACallersTransaction_lastsUntilItsCommit(Sale sale) {
      String id = shop.newProduct();
      for (Form form : Form.BLOCKING) {
        fromFourThreads(8, () -> sale.run(shop, id, work -> form.run(shop, id, work)));
      }

      assertThat(shop.stored(id)).isEqualTo(24);
      assertThat(rival.holdfast.getLock(id).isLocked()).isFalse();
    }

    @Test
    void jdbcTransaction_keepsItsSecondLockToo() throws SQLException {
      String first = shop.newProduct();
      String id = shop.newProduct();
      try (Connection open = shop.bean(DataSource.class).getConnection()) {
        var own = new JdbcTemplate(new SingleConnectionDataSource(open, true));
        open.setAutoCommit(false);
        shop.holdfast
            .lock(first)
            .release(Locked.Release.AFTER_METHOD)
            .run(() -> own.update(WRITE, 1, first));
        shop.holdfast.lock(id).run(() -> own.update(WRITE, 1, id));
        assertThat(rival.holdfast.getLock(id).isLocked()).isTrue();
        open.commit();
      }

      rivalSells(id);
      assertThat(shop.stored(id)).isEqualTo(2);
    }

    @Test
    void helperThatSuspendsTheTransaction_locksForIt() {
      String id = shop.newProduct();
      var helper = template(shop, Propagation.NOT_SUPPORTED);

      fromFourThreads(
          20,
          () ->
              shop.transaction(() -> {
                HoldfastLock lock = shop.holdfast.getLock(id);
                helper.executeWithoutResult(_ -> lock.lock());
                try {
                  shop.sell(id);
                } finally {
                  helper.executeWithoutResult(_ -> lock.unlock());
                }
              }));

      assertThat(shop.stored(id)).isEqualTo(20);
    }

    @Test
    @Tag("full")
    void successorOfACommitThatStaysStalled_givesUp_andEndsNoSession() {
      String id = shop.newProduct();
      var successor = new AtomicReference<Throwable>();
      Stall.IN_COMMIT.plan(() -> {
        revoke(id);
        successor.set(catchThrowable(new Successor(rival, id, id).sale::join));
      });

      assertThatThrownBy(
              () -> Sale.TRANSACTION.run(shop, id, work -> Form.TEMPLATE.run(shop, id, work)))
          .isInstanceOf(LockLostException.class);

      assertThat(successor.get())
          .cause()
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContainingAll(id, "may be paused");
      rivalSells(id);
      assertThat(shop.stored(id)).isEqualTo(2);
    }

    @Test
    void lossInACallersTransaction_saysThatNothingWasCommitted() {
      String id = shop.newProduct();

      assertThatThrownBy(() ->
              shop.transaction(() ->
                  Form.ANNOTATION.run(
                      shop,
                      id,
                      () ->
                          shop.sell(
                              id,
                              () -> {
                                revoke(id);
                                await()
                                    .pollInSameThread()
                                    .until(() -> !Locks.currentLease().orElseThrow().isHeld());
                              }))))
          .isInstanceOf(LockLostException.class)
          .hasMessageContainingAll(id, "no commit under this lock");
      assertThat(shop.stored(id)).isZero();
    }

    @Test
    void lossAfterACommit_saysThatItIsNotUndone() {
      String id = shop.newProduct();

      assertThatThrownBy(() ->
              Form.ANNOTATION.run(
                  shop,
                  id,
                  () -> {
                    shop.transaction(() -> shop.sell(id));
                    revoke(id);
                    shop.transaction(() -> shop.sell(id));
                  }))
          .isInstanceOf(LockLostException.class)
          .hasMessageContainingAll(
              id, "rolled back", "has committed under this lock", "Do not retry");
      assertThat(shop.stored(id)).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource
    void lockAfter300Others_isProtectedToo(Stall stall) {
      String id = shop.newProduct();
      String log = shop.newProduct();
      Consumer<Consumer<String>> lock =
          work -> {
            for (int i = 0; i < 300; i++) {
              Form.TEMPLATE.run(shop, log + i, () -> jdbc.update(WRITE, 1, log));
            }
            Form.TEMPLATE.runNamed(shop, id, work);
          };

      overtake(
          shop,
          rival,
          id,
          Sale.IN_CALLER,
          stall,
          lock,
          name -> LosingStoresTest.deleteKeys(redis, name));

      assertThat(shop.stored(log)).isEqualTo(stall == Stall.IN_COMMIT ? 1 : 0);
    }

    @Test
    void lockInsideAFencedCall_isProtectedToo() {
      try (Shop fenced = start(url, access, redis.uri(), List.of(Spy.class), GUARD_TABLE)) {
        for (Sale sale : List.of(Sale.TRANSACTION, Sale.AUTO_COMMIT)) {
          for (Stall stall : Stall.values()) {
            String id = fenced.newProduct();
            var outer = fenced.holdfast.lock("outer" + id).fenced();
            overtake(
                fenced,
                rival,
                id,
                sale,
                stall,
                work -> outer.run(() -> Form.TEMPLATE.runNamed(fenced, id, work)),
                this::revoke);
          }
        }
      }
    }

    @Test
    void methodWithAFuture_thatWritesInItsCallersTransaction_isRefused() {
      String id = shop.newProduct();
      Form.Methods methods = shop.bean(Form.Methods.class);

      Throwable failure =
          catchThrowable(
              () -> shop.transaction(() -> methods.future(id, () -> shop.sell(id)).join()));

      assertRefused(failure, "Methods.future", "returns a future", "AFTER_METHOD");
      assertThat(shop.stored(id)).isZero();
    }

    @Test
    void methodWithAFuture_thatLeavesItsCallerNoProtectedWrite_commits() {
      String id = shop.newProduct();
      String log = shop.newProduct();
      Form.Methods methods = shop.bean(Form.Methods.class);

      shop.transaction(
          Isolation.READ_COMMITTED,
          () -> {
            jdbc.update(WRITE, 1, log);
            methods.future(id, () -> jdbc.queryForObject(READ, Integer.class, id)).join();
            methods.future(id, () -> shop.requiresNew(() -> shop.sell(id))).join();
            methods.futureWithoutRows(id, () -> jdbc.update(WRITE, 2, log)).join();
          });

      assertThat(List.of(shop.stored(id), shop.stored(log))).containsExactly(1, 2);
    }

    @Test
    void writeAfterAQueryOfAnOldSnapshot_isRefused() {
      String id = shop.newProduct();
      String other = shop.newProduct();

      Throwable failure = catchThrowable(() -> sellAfterAQuery(shop, id, other));

      assertRefused(failure, "snapshot", "READ_COMMITTED", "Methods.renewed");
      assertThat(shop.stored(id)).isZero();
    }

    @Test
    void newTransactionThatWritesWhatAnOldSnapshotHasRead_isRefused() {
      String id = shop.newProduct();
      var readOnly = template(shop, Propagation.REQUIRED);
      readOnly.setReadOnly(true);
      readOnly.setIsolationLevel(Isolation.REPEATABLE_READ.value());

      Throwable failure =
          catchThrowable(() ->
              readOnly.executeWithoutResult(_ -> {
                jdbc.queryForObject(READ, Integer.class, id);
                rivalSells(id);
                rivalSells(id);
                Form.ANNOTATION.run(
                    shop,
                    id,
                    () -> {
                      int sold = jdbc.queryForObject(READ, Integer.class, id);
                      shop.requiresNew(() -> jdbc.update(WRITE, sold + 1, id));
                    });
              }));

      assertRefused(failure, "snapshot");
      assertThat(shop.stored(id)).isEqualTo(2);
    }

    @Test
    void snapshotOfAProcedure_isOldToo() {
      assumeTrue(!database.isPostgresql(), "Its default is READ COMMITTED");
      String id = shop.newProduct();
      jdbc.execute("CREATE PROCEDURE count_products() SELECT COUNT(*) INTO @n FROM product");

      Throwable failure =
          catchThrowable(() ->
              shop.transaction(() -> {
                jdbc.execute("CALL count_products()");
                Form.ANNOTATION.run(shop, id, () -> shop.sell(id));
              }));

      assertRefused(failure, "snapshot");
      assertThat(shop.stored(id)).isZero();
    }

    @Test
    void lockOfTheClient_releasedBeforeItsWriteCommits_isRefused() {
      String id = shop.newProduct();

      assertRefused(catchThrowable(() -> sellUnderLease(shop, id)), "getLock", "sellUnderLease");
      assertThat(shop.stored(id)).isZero();
    }

    @Test
    void exemptPlaces_areNotRefused() {
      String places = "holdfast.spring.strict-exempt=Methods.renewed,Contract.sellUnderLease";
      try (Shop exempt = start(url, access, redis.uri(), List.of(), places)) {
        String id = exempt.newProduct();

        sellAfterAQuery(exempt, id, exempt.newProduct());
        sellUnderLease(exempt, id);

        assertThat(exempt.stored(id)).isEqualTo(2);
      }
    }

    private static void sellAfterAQuery(Shop shop, String id, String other) {
      shop.transaction(
          Isolation.REPEATABLE_READ,
          () -> {
            shop.read(other);
            Form.ANNOTATION.run(shop, id, () -> shop.sell(id));
          });
    }

    private static void sellUnderLease(Shop shop, String id) {
      shop.transaction(() -> {
        try (Lease _ = shop.bean(LockClient.class).lock(id).acquire(TIMEOUT)) {
          shop.sell(id);
        }
      });
    }

    private static void assertRefused(Throwable failure, String... parts) {
      assertThat(Shop.withoutJpaWrapper(failure))
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContaining("holdfast.spring.strict-exempt")
          .hasMessageContainingAll(parts);
    }
  }
}
