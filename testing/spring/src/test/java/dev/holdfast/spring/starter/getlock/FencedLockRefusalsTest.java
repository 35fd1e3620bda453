package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.starter.getlock.Threads.fromFourThreads;
import static dev.holdfast.spring.starter.getlock.Threads.onAnotherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RedisServer;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What cannot be fenced is refused before it writes, and the message has the remedy. */
@Tag("slow")
class FencedLockRefusalsTest {

  private static final String READ_COMMITTED =
      "spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED";

  @RegisterExtension final LogCapture warnings = LogCapture.warningsInEachTest("dev.holdfast");

  private final RedisServer redis = RedisServer.start();
  private final String store = "holdfast.url=" + redis.uri();

  @AfterEach
  void stop() {
    redis.close();
  }

  @ParameterizedTest
  @EnumSource
  @CiCases("MYBATIS")
  void queryBeforeTheLock_onMysql_isRefused(Access access) {
    try (Shop shop = new Shop(Database.MYSQL.create(), access, store)) {
      String id = shop.fenced(true).newProduct();

      Throwable refusal =
          catchThrowable(() ->
              shop.transaction(() -> {
                shop.read(id);
                onAnotherThread(() -> shop.transaction(() -> shop.sellUnderLock(id)));
                shop.sellUnderLock(id);
              }));

      assertThat(Shop.withoutJpaWrapper(refusal))
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContainingAll("snapshot", "first statement", READ_COMMITTED);

      assertThat(shop.stored(id)).as("only the other thread's sale").isEqualTo(1);
      assertThat(shop.holdfast.getLock(id).isLocked()).isFalse();
    }
  }

  @ParameterizedTest
  @EnumSource
  @CiCases("MYBATIS")
  void queryBeforeTheLock_withReadCommittedOnThePool_isCorrectAndSilent(Access access) {
    assertQueryBeforeTheLockStoresAll(access, true);
    assertQueryBeforeTheLockStoresAll(access, false);
  }

  private void assertQueryBeforeTheLockStoresAll(Access access, boolean fenced) {
    // A bean that injects the template has the guard table created at startup.
    List<Class<?>> beans = List.of(SellerMain.Sales.class);
    String url = Database.MYSQL.create();
    try (Shop shop = new Shop(url, access, beans, store, READ_COMMITTED, Shop.STRICT)) {
      String id = shop.fenced(fenced).newProduct();

      fromFourThreads(
          40,
          () ->
              shop.transaction(() -> {
                shop.read(id);
                shop.sellUnderLock(id);
              }));

      assertThat(shop.stored(id)).isEqualTo(40);
      assertThat(warnings.lines()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({"MYSQL, JPA", "MYSQL, MYBATIS", "POSTGRESQL, JPA", "POSTGRESQL, JDBC"})
  @CiCases("POSTGRESQL, JDBC")
  void missingGuardTable_isRefused(Database database, Access access) {
    String never = "holdfast.jdbc.initialize-schema=never";
    try (Shop shop = new Shop(database.create(), access, store, never)) {
      assertRefused(shop, "holdfast_guard", "initialize-schema");
    }
  }

  @Test
  void disabledHoldfast_isRefused() {
    String disabled = "holdfast.enabled=false";
    try (Shop shop = new Shop(Database.POSTGRESQL.create(), Access.JDBC, disabled)) {
      assertRefused(shop, "disabled");
    }
  }

  /** Also without a transaction, where no rollback could undo a write. */
  private static void assertRefused(Shop shop, String... remedy) {
    String id = shop.fenced(true).newProduct();
    List<ThrowingCallable> sales =
        List.of(
            () -> Order.LOCK_IN_TRANSACTION.run(shop, id, () -> shop.sell(id)),
            () -> Order.TRANSACTION_IN_LOCK.run(shop, id, () -> shop.sell(id)),
            () -> shop.sellUnderLock(id));
    for (ThrowingCallable sale : sales) {
      assertThat(Shop.withoutJpaWrapper(catchThrowable(sale)))
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContainingAll(remedy);
      assertThat(shop.stored(id)).isZero();
      assertThat(shop.holdfast.getLock(id).isLocked()).isFalse();
    }

    shop.fenced(false).withLock(id, () -> shop.transaction(() -> shop.sell(id)));
    assertThat(shop.stored(id)).as("the refusals leave the thread usable").isEqualTo(1);
  }
}
