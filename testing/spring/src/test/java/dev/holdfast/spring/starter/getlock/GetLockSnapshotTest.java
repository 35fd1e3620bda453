package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.starter.getlock.Threads.fromFourThreads;
import static dev.holdfast.spring.starter.getlock.Threads.onAnotherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RedisServer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.transaction.annotation.Isolation;

/**
 * No lock can refresh a transaction's snapshot, so {@code getLock} refuses to write from an old
 * one.
 */
@Tag("slow")
class GetLockSnapshotTest {

  private static final String SNAPSHOT = "took its snapshot before the lock";

  @RegisterExtension final LogCapture warnings = LogCapture.warningsInEachTest("dev.holdfast");

  private final RedisServer redis = RedisServer.start();
  private final String store = "holdfast.url=" + redis.uri();

  @AfterEach
  void stop() {
    redis.close();
  }

  @ParameterizedTest
  @CsvSource({"MYSQL, JPA", "MYSQL, MYBATIS", "POSTGRESQL, JPA", "POSTGRESQL, MYBATIS"})
  @CiCases("MYSQL, MYBATIS")
  void afterARead_overwritesNoUpdate(Database database, Access access) {
    try (Shop shop = new Shop(database.create(), access, store)) {
      String id = shop.newProduct();

      Throwable failure =
          catchThrowable(() ->
              shop.transaction(
                  repeatableRead(database),
                  () -> {
                    shop.read(id);
                    onAnotherThread(() -> shop.transaction(() -> shop.sellUnderLock(id)));
                    shop.sellUnderLock(id);
                  }));

      // PostgreSQL itself refuses the stale write.
      if (database.isPostgresql()) {
        assertThat(failure).hasStackTraceContaining("could not serialize access");
      } else {
        assertThat(failure)
            .isInstanceOf(LockedDeclarationException.class)
            .hasMessageContaining(SNAPSHOT);
      }
      assertThat(shop.stored(id)).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"MYSQL, JPA", "MYSQL, MYBATIS", "POSTGRESQL, JPA", "POSTGRESQL, MYBATIS"})
  @CiCases("MYSQL, JPA")
  void afterARead_failsEveryCommit(Database database, Access access) {
    try (Shop shop = new Shop(database.create(), access, store)) {
      String id = shop.newProduct();
      ThrowingCallable work =
          () -> {
            shop.read(id);
            shop.sellUnderLock(id);
          };

      fromFourThreads(
          80,
          () ->
              assertThatThrownBy(() -> shop.transaction(repeatableRead(database), work))
                  .isInstanceOf(LockedDeclarationException.class)
                  .hasMessageContaining(SNAPSHOT));

      assertThat(shop.stored(id)).isZero();
      assertThat(shop.holdfast.getLock(id).isLocked()).isFalse();
    }
  }

  @ParameterizedTest
  @EnumSource
  @CiCases("MYBATIS")
  void firstThing_storesAll_withoutAWarning(Access access) {
    try (Shop shop = new Shop(Database.MYSQL.create(), access, store)) {
      String id = shop.newProduct();

      fromFourThreads(80, () -> shop.transaction(() -> shop.sellUnderLock(id)));

      assertThat(shop.stored(id)).isEqualTo(80);
      assertThat(warnings.lines()).isEmpty();
    }
  }

  /** On MySQL, an application gets this level without asking for it. */
  private static Isolation repeatableRead(Database database) {
    return database.isPostgresql() ? Isolation.REPEATABLE_READ : Isolation.DEFAULT;
  }
}
