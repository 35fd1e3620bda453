package dev.holdfast.spring.starter.defaults;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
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

/** Fenced and unfenced callers of one name protect each other. */
@Tag("slow")
class MixedCallersTest {

  @Nested
  class PostgresqlJpa extends Contract {
    PostgresqlJpa() {
      super(Database.POSTGRESQL, Access.JPA);
    }
  }

  @Nested
  class MysqlJdbc extends Contract {
    MysqlJdbc() {
      super(Database.MYSQL, Access.JDBC);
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
  class PgBouncerJdbc extends Contract {
    PgBouncerJdbc() {
      super(Database.PGBOUNCER, Access.JDBC);
    }
  }

  abstract static class Contract extends Shops {
    private Shop fenced;

    Contract(Database database, Access access) {
      super(database, access);
    }

    @BeforeAll
    void startFencedShop() {
      fenced = start(url, access, redis.uri(), List.of(Spy.class), GUARD_TABLE).fenced(true);
      // The first writes find out what the server is, so later ones take the usual path.
      String id = fenced.newProduct();
      for (int i = 0; i < 5; i++) {
        fenced.withLock(id, () -> fenced.transaction(() -> fenced.sell(id)));
      }
    }

    @AfterAll
    void stopFencedShop() throws Exception {
      Shop.closeAll(fenced);
    }

    Stream<Arguments> sales() {
      return Stream.of(Sale.TRANSACTION, Sale.AUTO_COMMIT, Sale.FUNCTION, Sale.JDBC_TRANSACTION)
          .flatMap(sale -> Stream.of(Stall.values()).map(stall -> Arguments.of(sale, stall)));
    }

    @ParameterizedTest
    @MethodSource("sales")
    void unfencedHolder_commitsBeforeAFencedSuccessorReads_orNotAtAll(Sale sale, Stall stall) {
      String id = shop.newProduct();
      LostUpdatesTest.overtake(
          shop, fenced, id, sale, stall, it -> Form.TEMPLATE.runNamed(shop, id, it), this::revoke);
    }

    @ParameterizedTest
    @MethodSource("sales")
    void fencedHolder_commitsBeforeAnUnfencedSuccessorReads_orNotAtAll(Sale sale, Stall stall) {
      String id = shop.newProduct();

      Throwable failure =
          overtakeSilently(
              id,
              stall,
              pause ->
                  sale.run(
                      fenced,
                      id,
                      work ->
                          fenced
                              .holdfast
                              .lock(id)
                              .fenced()
                              .run(() -> {
                                pause.run();
                                work.run();
                              })));

      if (stall == Stall.AFTER_READ) {
        assertThat(failure).isInstanceOf(FencedRollbackException.class);
      }
    }

    @ParameterizedTest
    @EnumSource
    void fencedLockInACallersTransaction_isAwaitedToo(Stall stall) {
      String id = shop.newProduct();
      var call = fenced.holdfast.lock(id).fenced().release(Release.AFTER_TRANSACTION);

      var _ =
          overtakeSilently(
              id,
              stall,
              pause ->
                  fenced.transaction(
                      Isolation.READ_COMMITTED,
                      () -> {
                        fenced.read(id);
                        pause.run();
                        call.run(() -> fenced.sell(id, Stall.AFTER_READ::reach));
                      }));
    }

    @ParameterizedTest
    @EnumSource
    void fencedDatabase_isAwaitedToo(Stall stall) {
      String id = shop.newProduct();
      FencedDatabase database = FencedDatabase.of(fenced.bean(DataSource.class));

      var _ =
          overtakeSilently(
              id,
              stall,
              pause ->
                  Shop.run(() -> {
                    try (Lease lease = fenced.bean(LockClient.class).lock(id).acquire(TIMEOUT)) {
                      pause.run();
                      database.run(
                          lease,
                          connection -> {
                            var own =
                                new JdbcTemplate(new SingleConnectionDataSource(connection, true));
                            int sold = own.queryForObject(READ, Integer.class, id);
                            Stall.AFTER_READ.reach();
                            own.update(WRITE, sold + 1, id);
                          });
                    }
                  }));
    }

    /** Redis loses the lock, so only a question to the store can show that. */
    private Throwable overtakeSilently(String id, Stall stall, Consumer<Runnable> holder) {
      var successor = new AtomicReference<Successor>();
      Runnable overtake =
          () -> {
            LosingStoresTest.deleteKeys(redis, id);
            successor.set(new Successor(rival, id, id).awaitItsRead());
            if (stall == Stall.AFTER_READ) {
              successor.get().sale.join();
            }
          };

      Throwable failure = catchThrowable(() -> holder.accept(() -> stall.plan(overtake)));

      assertThat(successor.get()).as("after %s", failure).isNotNull();
      assertThat(successor.get().sale).succeedsWithin(TIMEOUT);
      assertThat(shop.stored(id)).isEqualTo(stall == Stall.IN_COMMIT ? 2 : 1);
      return failure;
    }

    @Test
    void fencedTransactionInsideACooldowns_doesNotWaitForItsOwnThread() {
      String id = shop.newProduct();
      String log = shop.newProduct();
      var unfenced = fenced.holdfast.getLock(id);

      Shop.run(() -> assertThat(unfenced.tryLock(0, 60, TimeUnit.SECONDS)).isTrue());
      try {
        fenced.transaction(() -> {
          jdbc(fenced).update(WRITE, 1, log);
          fenced.requiresNew(() -> fenced.withLock(id, () -> fenced.sell(id)));
        });
      } finally {
        unfenced.unlock();
      }

      assertThat(List.of(shop.stored(id), shop.stored(log))).containsOnly(1);
    }

    /** An earlier holder takes the key for its commit after the fenced call has begun. */
    @Test
    void fencedCommit_needsItsOwnKey_althoughItsThreadHasThatOfAnotherLock() throws Exception {
      assumeTrue(url.matches("jdbc:(mysql|mariadb).*"), "only GET_LOCK is exclusive");
      String id = shop.newProduct();
      String log = shop.newProduct();
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(("\n" + id).getBytes(UTF_8));
      String take =
          "SELECT GET_LOCK('holdfast:%d', 0)".formatted(ByteBuffer.wrap(hash).getLong() >>> 1);
      var cooldown = fenced.holdfast.getLock(log);

      assertThat(cooldown.tryLock(0, 60, TimeUnit.SECONDS)).isTrue();
      try (Connection connection = DriverManager.getConnection(url)) {
        var earlierHolder = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
        Runnable sale =
            () -> {
              assertThat(earlierHolder.queryForObject(take, Integer.class)).isOne();
              fenced.sell(id);
            };
        fenced.transaction(() -> {
          jdbc(fenced).update(WRITE, 1, log);
          assertThatThrownBy(() -> fenced.requiresNew(() -> fenced.withLock(id, sale::run)))
              .hasMessageContaining("another holder's transaction has the database's lock");
        });
      } finally {
        cooldown.unlock();
      }

      assertThat(shop.stored(id)).isZero();
    }

    @Test
    void concurrentCallersOfBothKinds_storeEverySale() {
      String id = shop.newProduct();

      awaitAll(
          Stream.of(shop, fenced, rival, fenced)
              .map(each ->
                  inBackground(() -> {
                    for (int i = 0; i < 25; i++) {
                      each.withLock(id, () -> each.transaction(() -> each.sell(id)));
                    }
                  }))
              .toList());

      assertThat(shop.stored(id)).isEqualTo(100);
    }
  }
}
