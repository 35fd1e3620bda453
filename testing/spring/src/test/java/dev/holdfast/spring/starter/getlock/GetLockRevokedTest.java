package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.starter.getlock.Threads.onAnotherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS;

import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Work under a revoked {@code getLock} stores nothing. */
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry") // When the unlock comes is the subject.
class GetLockRevokedTest {

  @Nested
  class MysqlJpa extends Contract {
    MysqlJpa() {
      super(Database.MYSQL, Access.JPA);
    }
  }

  @Nested
  @Tag("full")
  class MysqlMybatis extends Contract {
    MysqlMybatis() {
      super(Database.MYSQL, Access.MYBATIS);
    }
  }

  @Nested
  @Tag("full")
  class PostgresqlJpa extends Contract {
    PostgresqlJpa() {
      super(Database.POSTGRESQL, Access.JPA);
    }
  }

  @Nested
  class PostgresqlMybatis extends Contract {
    PostgresqlMybatis() {
      super(Database.POSTGRESQL, Access.MYBATIS);
    }
  }

  @TestInstance(PER_CLASS)
  abstract static class Contract {
    private final Database database;
    private final Access access;
    private RedisServer redis;
    private TcpProxy proxy;
    private Shop shop;
    private Shop other;
    private String id;
    private HoldfastLock lock;

    Contract(Database database, Access access) {
      this.database = database;
      this.access = access;
    }

    @BeforeAll
    void start() {
      String url = database.create();
      redis = RedisServer.start();
      proxy = TcpProxy.to(redis.host(), redis.port());
      shop = start(url, access, "redis://" + proxy.host() + ":" + proxy.port());
      other = start(url, Access.MYBATIS, redis.uri());
    }

    /** No renewal reveals a loss within a test. */
    private static Shop start(String url, Access access, String store) {
      return new Shop(
          url,
          access,
          List.of(Shop.Methods.class),
          "holdfast.url=" + store,
          "holdfast.session.ttl=10m");
    }

    @AfterAll
    void stop() throws Exception {
      Shop.closeAll(shop, other, proxy, redis);
    }

    @BeforeEach
    void addProduct() {
      id = shop.newProduct();
      lock = shop.holdfast.getLock(id);
    }

    @Test
    void beforeTheUnlock() {
      assertStoresNothing(() -> shop.transaction(() -> shop.withLock(id, this::sellAndRevoke)));
    }

    @Test
    void betweenUnlockAndCommit() {
      assertStoresNothing(() ->
          shop.transaction(() -> {
            shop.sellUnderLock(id);
            revoke();
          }));
    }

    @Test
    void withTheUnlockSkipped_asRedissonsIdiomDoes() {
      assertStoresNothing(() ->
          shop.transaction(() -> {
            lock.lock();
            sellAndRevoke();
            assertThat(lock.isHeldByCurrentThread()).isFalse();
          }));
    }

    @Test
    void withTheFailureOfTheUnlockCaught() {
      assertStoresNothing(() ->
          shop.transaction(() -> {
            lock.lock();
            sellAndRevoke();
            assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
          }));
    }

    @Test
    void beforeAFencedMethod() {
      assertStoresNothing(() ->
          shop.withLock(
              id,
              () -> {
                revoke();
                fenced(shop, () -> shop.sell(id));
              }));
    }

    @Test
    void duringAFencedMethod() {
      assertStoresNothing(() -> shop.withLock(id, () -> fenced(shop, this::sellAndRevoke)));
    }

    /** The holder's lease still looks valid, so the fence must stop its write. */
    @Test
    void unnoticed_beforeAFencedMethod() {
      lock.lock();
      var notice = proxy.dropPush(1);
      revoke(RevokeMode.FORCE);
      notice.awaitTriggered(Duration.ofSeconds(60));
      onAnotherThread(() -> fenced(other, () -> other.sell(id)));
      assertThat(lock.isHeldByCurrentThread()).isTrue();

      assertThatThrownBy(() -> fenced(shop, () -> shop.sell(id)))
          .isInstanceOf(FencedRollbackException.class);

      assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
      assertThat(shop.stored(id)).as("only the successor's sale").isEqualTo(1);
    }

    private void assertStoresNothing(ThrowingCallable work) {
      assertThatThrownBy(work).isInstanceOf(LockLostException.class);
      assertThat(shop.stored(id)).isZero();
      // The loss must leave nothing on the thread that fails its next request.
      shop.transaction(() -> shop.sellUnderLock(id));
      assertThat(shop.stored(id)).isEqualTo(1);
    }

    private void fenced(Shop instance, Runnable work) {
      instance.bean(Shop.Methods.class).fenced(id, work);
    }

    private void sellAndRevoke() {
      shop.sell(id);
      revoke();
    }

    /** Returns when the holder's client has noticed, because it is the one that releases. */
    private void revoke() {
      revoke(RevokeMode.LEASE);
    }

    private void revoke(RevokeMode mode) {
      LockClient operator = other.bean(LockClient.class);
      long token = operator.lock(id).inspect().holders().get(0).fencingToken();
      onAnotherThread(() ->
          assertThat(operator.revoke(id, token, mode, Duration.ofSeconds(60)))
              .isEqualTo(RevokeOutcome.RELEASED));
    }
  }
}
