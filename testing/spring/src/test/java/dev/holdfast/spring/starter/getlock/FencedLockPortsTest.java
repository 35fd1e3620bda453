package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.starter.getlock.Threads.fromFourThreads;
import static dev.holdfast.spring.starter.getlock.Threads.isFree;
import static dev.holdfast.spring.starter.getlock.Threads.onAnotherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockLostException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RedisServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionTemplate;

/** Programs that are correct with Redisson, and take a fenced lock in a caller's transaction. */
@Tag("slow")
class FencedLockPortsTest {

  private final RedisServer redis = RedisServer.start();

  @AfterEach
  void stop() {
    redis.close();
  }

  private Shop start(String url, Access access, String layout) {
    // A bean that injects the template has the guard table created at startup.
    return new Shop(
            url,
            access,
            List.of(SellerMain.Sales.class),
            "holdfast.url=" + redis.uri() + layout,
            "holdfast.fencing.max-wait=1s")
        .fenced(true);
  }

  @ParameterizedTest
  @CsvSource({
    "MYSQL, JDBC, false",
    "MYSQL, JPA, false",
    "MYSQL, MYBATIS, true",
    "POSTGRESQL, JDBC, true",
    "POSTGRESQL, JPA, true"
  })
  @CiCases("MYSQL, JPA, false")
  void aspectWithItsOwnTransaction_countsEveryCall_whateverItsCallerHasRead(
      Database database, Access access, boolean readOnly) {
    try (Shop shop = start(database.create(), access, "")) {
      String id = shop.newProduct();
      var caller = new TransactionTemplate(shop.bean(PlatformTransactionManager.class));
      caller.setReadOnly(readOnly);

      fromFourThreads(
          30,
          () ->
              caller.executeWithoutResult(_ -> {
                shop.read(id);
                shop.withLock(id, () -> shop.requiresNew(() -> shop.sell(id)));
              }));

      assertThat(shop.stored(id)).isEqualTo(30);
      assertThat(isFree(shop.holdfast.getLock(id))).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  @CiCases("POSTGRESQL")
  void tryLock_whileTheGuardRowStaysLocked_returnsFalse_andItsCallerCommits(Database database)
      throws SQLException {
    String url = database.create();
    try (Shop shop = start(url, Access.JDBC, "");
        Connection hung = DriverManager.getConnection(url);
        Statement statement = hung.createStatement()) {
      String id = shop.newProduct();
      String other = shop.newProduct();
      shop.sellUnderLock(id);
      hung.setAutoCommit(false);
      statement.execute("SELECT * FROM holdfast_guard FOR UPDATE");

      shop.transaction(
          Isolation.READ_COMMITTED,
          () -> {
            shop.sell(other);
            assertThat(shop.holdfast.getLock(id).fenced().tryLock()).isFalse();
            shop.sell(other);
          });

      assertThat(shop.stored(other)).isEqualTo(2);
      assertThat(isFree(shop.holdfast.getLock(id))).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, JPA", "MARIADB, JDBC", "MYSQL, MYBATIS"})
  @CiCases("POSTGRESQL, JPA")
  void pausedHolderThatHasOnlyRead_blocksNoSuccessor_andStoresNothing(
      Database database, Access access) {
    try (Shop shop = start(database.create(), access, "")) {
      String id = shop.newProduct();

      assertThatThrownBy(() ->
              sellWithAPause(
                  shop,
                  id,
                  () -> fromFourThreads(20, () -> sellWithAPause(shop, id, () -> {}, false)),
                  true))
          .isInstanceOfAny(FencedRollbackException.class, LockLostException.class);

      assertThat(shop.stored(id)).isEqualTo(20);
    }
  }

  /** Such a store cannot tell an earlier holder that it must not commit. */
  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  @CiCases("MARIADB")
  void holderOfAnExclusiveOnlyStore_onInnoDb_storesItsTokenBeforeItReads(Database database) {
    String url = database.create();
    try (Shop shop = start(url, Access.JDBC, "?layout=redisson")) {
      String id = shop.newProduct();
      shop.sellUnderLock(id);
      String probe = "SELECT 1 FROM holdfast_guard FOR UPDATE SKIP LOCKED";

      sellWithAPause(
          shop, id, () -> assertThat(Database.jdbc(url).queryForList(probe)).isEmpty(), false);

      assertThat(shop.stored(id)).isEqualTo(2);
    }
  }

  /** The transaction queries before it locks. */
  private static void sellWithAPause(Shop shop, String id, Runnable pause, boolean losesLock) {
    shop.transaction(
        Isolation.READ_COMMITTED,
        () -> {
          shop.read(id);
          shop.withLock(
              id,
              () ->
                  shop.sell(
                      id,
                      () -> {
                        if (losesLock) {
                          onAnotherThread(shop.holdfast.getLock(id)::forceUnlock);
                        }
                        pause.run();
                      }));
        });
  }
}
