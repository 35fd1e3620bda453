package dev.holdfast.spring.starter.defaults;

import static dev.holdfast.spring.starter.getlock.Threads.isFree;
import static dev.holdfast.spring.starter.getlock.Threads.onAnotherThread;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.annotation.Isolation;

/** Programs that were correct before commits were protected. Each also passes on release 0.9.0. */
@Tag("slow")
class CorrectProgramsTest {

  @Nested
  class H2Jdbc extends Contract {
    H2Jdbc() {
      super(Database.H2, Access.JDBC);
    }
  }

  @Nested
  class PostgresqlJdbc extends Contract {
    PostgresqlJdbc() {
      super(Database.POSTGRESQL, Access.JDBC);
    }
  }

  @Nested
  class MysqlJpa extends Contract {
    MysqlJpa() {
      super(Database.MYSQL, Access.JPA);
    }
  }

  @Nested
  @Tag("full")
  class MariadbMybatis extends Contract {
    MariadbMybatis() {
      super(Database.MARIADB, Access.MYBATIS);
    }
  }

  @Nested
  @Tag("full")
  class PgBouncerJpa extends Contract {
    PgBouncerJpa() {
      super(Database.PGBOUNCER, Access.JPA);
    }
  }

  abstract static class Contract extends Shops {
    private static final String INCREMENT = "UPDATE product SET sold = sold + 1 WHERE id = ?";

    private String id;
    private String other;

    Contract(Database database, Access access) {
      super(database, access);
    }

    @BeforeEach
    void addProducts() {
      id = shop.newProduct();
      other = shop.newProduct();
    }

    private void locked(Runnable work) {
      Form.ANNOTATION.run(shop, id, work);
    }

    private int query(String product) {
      return jdbc.queryForObject(READ, Integer.class, product);
    }

    private boolean isInnodb() {
      return database == Database.MARIADB || database == Database.MYSQL;
    }

    private void assertStored(int first, int second) {
      assertThat(List.of(shop.stored(id), shop.stored(other))).containsExactly(first, second);
    }

    private void awaitExpiry() {
      await().atMost(TIMEOUT).until(() -> !rival.holdfast.getLock(id).isLocked());
    }

    @Test
    void gapLock_stillPreventsASecondBooking() {
      assumeTrue(isInnodb(), "Only for MariaDB and MySQL");
      jdbc.execute("CREATE TABLE booking (room INT, KEY (room))");
      var bothHaveLooked = new CyclicBarrier(2);
      Runnable book =
          () ->
              shop.transaction(() -> {
                query(other);
                locked(() -> query(id));
                assertThat(jdbc.queryForList("SELECT 1 FROM booking WHERE room = 1 FOR UPDATE"))
                    .isEmpty();
                bothHaveLooked.await(TIMEOUT.toSeconds(), SECONDS);
                jdbc.update("INSERT INTO booking VALUES (1)");
              });

      var rivalBooking =
          CompletableFuture.supplyAsync(
              () -> catchThrowable(book::run), task -> new Thread(task).start());
      Stream<Throwable> failures = Stream.of(catchThrowable(book::run), rivalBooking.join());

      assertThat(failures)
          .filteredOn(it -> it != null)
          .singleElement()
          .isInstanceOf(ConcurrencyFailureException.class);
      assertThat(jdbc.queryForList("SELECT 1 FROM booking")).hasSize(1);
    }

    private void withConnection(ThrowingConsumer<JdbcTemplate> work) {
      Shop.run(() -> {
        try (Connection open = shop.bean(DataSource.class).getConnection()) {
          work.accept(new JdbcTemplate(new SingleConnectionDataSource(open, true)));
        }
      });
    }

    @Test
    void readersThatWrite_doNotWaitForEachOther() {
      var reading = shop.holdfast.lock(id).mode(Locked.Mode.READ);
      Runnable second = () -> reading.run(() -> jdbc.update(WRITE, query(other) + 1, other));

      reading.run(() ->
          withConnection(own -> {
            own.update(INCREMENT, id);
            onAnotherThread(second::run);
          }));

      assertStored(1, 1);
    }

    @Test
    void streamAfterAWrite_letsTheThreadWriteOnAnotherConnection() {
      assumeTrue(database == Database.MYSQL, "Only MySQL's streams block their connection");

      locked(() ->
          withConnection(own -> {
            own.update(INCREMENT, id);
            own.setFetchSize(Integer.MIN_VALUE);
            RowCallbackHandler each = row -> jdbc.update(INCREMENT, row.getString(1));
            own.query("SELECT id, MD5(sold) FROM product WHERE id = ?", each, other);
          }));

      assertStored(1, 1);
    }

    @Test
    void warnings_followTheirAutoCommittedWrite() {
      assumeTrue(isInnodb(), "Only for MariaDB and MySQL");

      locked(() ->
          withConnection(own -> {
            own.update("INSERT IGNORE INTO product (id, sold) VALUES (?, 0)", id);
            assertThat(own.queryForList("SHOW WARNINGS")).hasSize(1);
          }));
    }

    @Test
    void blockThatCommits_runsOnce_alsoInABatch() {
      assumeTrue(database.isPostgresql(), "Only for PostgreSQL");
      jdbc.execute("CREATE SEQUENCE runs");
      String block = "DO $$ BEGIN PERFORM nextval('runs'); COMMIT; END $$";

      locked(() -> {
        jdbc.execute(block);
        jdbc.batchUpdate(block);
      });

      assertThat(jdbc.queryForObject("SELECT nextval('runs')", Integer.class)).isEqualTo(3);
    }

    @Test
    void snapshot_outlastsALockedQuery() {
      shop.transaction(
          isInnodb() ? Isolation.DEFAULT : Isolation.REPEATABLE_READ,
          () -> {
            int first = query(id);
            Database.jdbc(url)
                .update(
                    "UPDATE product SET sold = CASE id WHEN ? THEN -5 ELSE 5 END WHERE id IN (?,"
                        + " ?)",
                    id,
                    id,
                    other);
            locked(() -> query(id));
            assertThat(first + query(other)).isZero();
          });
    }

    @Test
    void relativeUpdateAndLockingRead_mayFollowAQuery() {
      shop.transaction(
          Isolation.REPEATABLE_READ,
          () -> {
            query(other);
            locked(() -> {
              jdbc.update(INCREMENT, id);
              jdbc.update(
                  WRITE, jdbc.queryForObject(READ + " FOR UPDATE", Integer.class, id) + 1, id);
            });
          });

      assertStored(2, 0);
    }

    @Test
    void rollback_undoesTheWritesBeforeAndUnderALock_butNotANewTransaction() {
      String third = shop.newProduct();

      assertThatThrownBy(() ->
              shop.transaction(() -> {
                jdbc.update(INCREMENT, other);
                locked(() -> {
                  jdbc.update(INCREMENT, id);
                  shop.requiresNew(() -> shop.sell(third));
                });
                throw new CancellationException();
              }))
          .isInstanceOf(CancellationException.class);

      assertStored(0, 0);
      assertThat(shop.stored(third)).isEqualTo(1);
      assertThat(isFree(rival.holdfast.getLock(id))).isTrue();
    }

    @Test
    void lockedMethodWithoutSql_releasesAtOnce_afterAnEarlierChange() {
      shop.transaction(() -> {
        shop.sell(other);
        locked(() -> {});
        assertThat(isFree(rival.holdfast.getLock(id))).isTrue();
      });

      assertStored(0, 1);
    }

    @Test
    void releaseAfterMethod_releasesAtOnce_afterAWrite() {
      shop.transaction(() -> {
        shop.holdfast
            .lock(id)
            .release(Locked.Release.AFTER_METHOD)
            .run(() -> jdbc.update(INCREMENT, other));
        rivalSells(id);
      });

      assertStored(1, 1);
    }

    @Test
    void cacheFill_releasesAtOnce_andItsTransactionMayWriteLater() {
      shop.transaction(() -> {
        query(other);
        locked(() -> shop.read(id));
        rivalSells(id);
        shop.sell(other);
      });

      assertStored(1, 1);
    }

    @Test
    void stalledReader_blocksNoSuccessor_andMayReadOn() {
      shop.withLease(
          id,
          300,
          () -> {
            query(id);
            try (Connection open = shop.bean(DataSource.class).getConnection()) {
              open.setAutoCommit(false);
              new JdbcTemplate(new SingleConnectionDataSource(open, true))
                  .queryForObject(READ, Integer.class, id);
              onAnotherThread(
                  () -> rival.withLease(id, 4_000, () -> rival.transaction(() -> rival.sell(id))));
              open.rollback();
            }
            assertThat(query(id)).isEqualTo(1);
          });
    }

    @Test
    void cooldown_expiresWithoutHarm_insideATransactionOrBetweenTwo() {
      onAnotherThread(() -> {
        assertThat(shop.holdfast.getLock(id).tryLock(0, 300, MILLISECONDS)).isTrue();
        shop.transaction(() -> {
          shop.sell(other);
          awaitExpiry();
        });
        shop.transaction(() -> shop.sell(other));
        shop.sell(other);
      });

      rivalSells(id);
      assertStored(1, 3);
    }

    /** The second one may wait five seconds for the import. */
    @Test
    @Tag("full")
    void nextCooldown_doesNotEndAnImport() {
      onAnotherThread(() -> {
        assertThat(shop.holdfast.getLock(id).tryLock(0, 1, SECONDS)).isTrue();
        shop.transaction(() -> {
          jdbc.update(INCREMENT, other);
          awaitExpiry();
          onAnotherThread(() -> {
            assertThat(rival.holdfast.getLock(id).tryLock(0, 60, SECONDS)).isTrue();
            rival.transaction(() -> rival.sell(id));
          });
          jdbc.update(INCREMENT, other);
        });
      });

      assertStored(1, 2);
    }

    @Test
    void jobThatOnlyLogsALoss_stillCommits() {
      shop.holdfast
          .lock(id)
          .onLost(Locked.OnLost.LOG)
          .run(() -> {
            revoke(id);
            shop.transaction(() -> shop.sell(other));
            shop.sell(other);
          });

      assertStored(0, 2);
    }

    @Test
    void longJob_commitsEachStep_alsoThroughAShortOutageOfTheStore() {
      locked(() -> {
        for (int step = 0; step < 20; step++) {
          if (step == 10) {
            redis.pause();
            CompletableFuture.delayedExecutor(500, MILLISECONDS).execute(redis::resume);
          }
          shop.transaction(() -> shop.sell(id));
          shop.sell(other);
        }
      });

      assertStored(20, 20);
    }

    @Test
    @Tag("full")
    void longJob_outlastsItsSessionTtl_andAnOutageBeyondTheStoresTimeout() {
      assumeTrue(database == Database.POSTGRESQL, "One database suffices");
      try (Shop patient = start(url, access, redis.uri() + "?ttl=12s&timeout=1s", List.of())) {
        Form.ANNOTATION.run(
            patient,
            id,
            () -> {
              redis.pause();
              CompletableFuture.delayedExecutor(2_500, MILLISECONDS).execute(redis::resume);
              for (int step = 0; step < 13; step++) {
                patient.transaction(
                    () -> patient.sell(id, () -> Thread.sleep(Duration.ofSeconds(1))));
              }
            });
      }

      assertStored(13, 0);
    }

    @Test
    void applicationWithAnotherPrefix_isNotBlockedByAStalledCommit() {
      try (Shop neighbour = start(url, Access.JDBC, redis.uri() + "?prefix=other", List.of())) {
        Stall.IN_COMMIT.plan(
            () -> assertThat(new Successor(neighbour, id, other).sale).succeedsWithin(TIMEOUT));
        Sale.TRANSACTION.run(shop, id, this::locked);
      }

      assertStored(1, 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void exportThatThrowsWithAnOpenStream_blocksNoSuccessor(boolean inTransaction) {
      Runnable export =
          () ->
              jdbc.execute(
                  (ConnectionCallback<Object>)
                      connection -> {
                        Statement statement = connection.createStatement();
                        statement.executeUpdate(
                            "UPDATE product SET sold = 1 WHERE id = '" + other + "'");
                        statement.setFetchSize(database == Database.MYSQL ? Integer.MIN_VALUE : 1);
                        assertThat(statement.executeQuery("SELECT id FROM product").next())
                            .isTrue();
                        throw new CancellationException();
                      });

      // With MySQL's driver, the stream also fails the rollback.
      assertThatThrownBy(
          () -> locked(inTransaction ? () -> shop.transaction(export::run) : export));

      rivalSells(id);
      assertThat(shop.stored(id)).isEqualTo(1);
    }

    @Test
    void autoCommittedUpdate_returnsMoreRowsThanItsFetchSize() {
      assumeTrue(database.isPostgresql(), "Only for PostgreSQL");
      JdbcTemplate fetchingOne = jdbc(shop);
      fetchingOne.setFetchSize(1);
      String update = "UPDATE product SET sold = sold + 1 WHERE id IN (?, ?) RETURNING id";

      locked(() -> assertThat(fetchingOne.queryForList(update, id, other)).hasSize(2));

      assertStored(1, 1);
    }

    @Test
    void autoCommittedWrite_leavesItsRowCountAndItsKey() {
      assumeTrue(isInnodb(), "Only for MariaDB and MySQL");
      jdbc.execute("CREATE TABLE log (id INT AUTO_INCREMENT PRIMARY KEY) AUTO_INCREMENT = 7");

      locked(() ->
          jdbc.execute(
              (ConnectionCallback<Object>)
                  connection -> {
                    var session =
                        new JdbcTemplate(new SingleConnectionDataSource(connection, true));
                    session.update("INSERT INTO log VALUES (), (), ()");
                    assertThat(session.queryForObject("SELECT ROW_COUNT()", Integer.class))
                        .isEqualTo(3);
                    assertThat(session.queryForObject("SELECT LAST_INSERT_ID()", Integer.class))
                        .isEqualTo(7);
                    return null;
                  }));
    }

    @Test
    @Tag("full")
    void writesUnderAThousandNames_needFewStatementsEach() {
      List<String> names = IntStream.range(0, 1_000).mapToObj(it -> id + it).toList();
      long before = Spy.STEPS.sum();

      shop.holdfast
          .lock(names)
          .run(() -> IntStream.range(0, 100).forEach(_ -> jdbc.update(INCREMENT, id)));

      assertStored(100, 0);
      assertThat(Spy.STEPS.sum() - before).isLessThan(500);
    }

    @Test
    @Tag("full")
    void manyTransactionsWithManyLocks_fitIntoTheServersMemory() {
      assumeTrue(database == Database.POSTGRESQL, "Only for PostgreSQL");
      var together = new CyclicBarrier(55);
      Runnable meet = () -> Shop.run(() -> together.await(TIMEOUT.toSeconds(), SECONDS));
      List<String> products = Stream.generate(shop::newProduct).limit(55).toList();
      String[] pool = {
        "spring.datasource.hikari.maximum-pool-size=55", "spring.datasource.hikari.minimum-idle=55"
      };

      try (Shop busy = start(url, access, redis.uri(), List.of(Spy.class), pool)) {
        awaitAll(
            products.stream()
                .map(product ->
                    inBackground(() ->
                        busy.transaction(() -> {
                          for (int i = 0; i < 250; i++) {
                            Form.TEMPLATE.run(
                                busy, product + i, () -> jdbc(busy).update(INCREMENT, product));
                          }
                          Stall.IN_COMMIT.plan(meet);
                          jdbc(busy).update(INCREMENT, product);
                          meet.run();
                        })))
                .toList());
      }

      assertThat(products).allMatch(it -> shop.stored(it) == 251);
    }

    @Test
    void migration_runsUnderALock(@TempDir Path scripts) throws IOException {
      assumeTrue(database != Database.PGBOUNCER, "Flyway needs a session of its own");
      Files.writeString(
          scripts.resolve("V2__notes.sql"),
          """
          CREATE TABLE note (id VARCHAR(40));
          INSERT INTO note SELECT id FROM product;
          ALTER TABLE note ADD body INT;
          UPDATE product SET sold = 1 WHERE id = '%s';
          """
              .formatted(id));
      Flyway flyway =
          Flyway.configure()
              .dataSource(shop.bean(DataSource.class))
              .locations("filesystem:" + scripts)
              .baselineOnMigrate(true)
              .load();

      locked(() -> {
        assertThat(flyway.migrate().migrationsExecuted).isEqualTo(1);
        if (database.isPostgresql()) {
          // These refuse to run in a transaction.
          jdbc.execute("CREATE INDEX CONCURRENTLY ON note (id)");
          jdbc.execute("VACUUM note");
        }
      });

      assertStored(1, 0);
    }
  }
}
