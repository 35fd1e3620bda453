package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.starter.getlock.Threads.fromFourThreads;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastReadWriteLock;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RedisServer;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.transaction.annotation.Isolation;

/**
 * Each correct way to combine {@code getLock} with transactions stores all of 80 concurrent
 * updates, in strict mode and without a warning. The locks are in Redis.
 */
@TestInstance(PER_CLASS)
abstract class ShapesContract {

  static final int UPDATES = 80;

  @RegisterExtension final LogCapture warnings = LogCapture.warningsInEachTest("dev.holdfast");

  private final Database database;
  private final Access access;
  private RedisServer redis;
  Shop shop;
  String id;

  ShapesContract(Database database, Access access) {
    this.database = database;
    this.access = access;
  }

  @BeforeAll
  void start() {
    redis = RedisServer.start();
    shop =
        new Shop(
            database.create(),
            access,
            List.of(Shop.Methods.class),
            "holdfast.url=" + redis.uri(),
            Shop.STRICT);
    shop.fenced(isFenced());
  }

  boolean isFenced() {
    return false;
  }

  @AfterAll
  void stop() throws Exception {
    Shop.closeAll(shop, redis);
  }

  @BeforeEach
  void addProduct() {
    id = shop.newProduct();
  }

  void assertStoresAll(ThrowingCallable update) {
    assertStoresAll(1, update);
  }

  void assertStoresAll(int updatesPerCall, ThrowingCallable call) {
    fromFourThreads(UPDATES / updatesPerCall, call);
    assertThat(shop.stored(id)).isEqualTo(UPDATES);
    assertThat(shop.holdfast.getLock(id).isLocked()).isFalse();
    assertThat(warnings.lines()).isEmpty();
  }

  @Test
  void aroundTheTransaction() {
    assertStoresAll(() -> shop.withLock(id, () -> shop.transaction(() -> shop.sell(id))));
  }

  @Test
  void withoutATransaction() {
    assertStoresAll(() -> shop.sellUnderLock(id));
  }

  @Test
  void fairAndMultiLocks() {
    HoldfastLock fair = shop.holdfast.getFairLock(id);
    HoldfastLock multi = shop.holdfast.getMultiLock(fair, shop.holdfast.getLock(id + "b"));
    assertStoresAll(
        2,
        () -> {
          shop.transaction(() -> shop.withLock(fair, () -> shop.sell(id)));
          shop.withLock(multi, () -> shop.transaction(() -> shop.sell(id)));
        });
  }

  @ParameterizedTest
  @EnumSource
  void writersBesideReaders(Order order) {
    HoldfastReadWriteLock lock = shop.holdfast.getReadWriteLock(id);
    ThrowingCallable read = () -> assertThat(shop.read(id)).isEqualTo(shop.stored(id));
    assertStoresAll(
        4,
        () -> {
          for (int i = 0; i < 4; i++) {
            order.run(shop, work -> shop.withLock(lock.writeLock(), work), () -> shop.sell(id));
          }
          order.run(shop, work -> shop.withLock(lock.readLock(), work), read);
        });
  }

  @Test
  void aroundRequiresNew() {
    assertStoresAll(this::lockAroundRequiresNew);
  }

  @Test
  void aroundRequiresNew_inAnOuterTransaction() {
    assertStoresAll(() -> shop.transaction(this::lockAroundRequiresNew));
  }

  private void lockAroundRequiresNew() {
    shop.withLock(id, () -> shop.requiresNew(() -> shop.sell(id)));
  }

  @Test
  void firstThingInATransaction() {
    assertStoresAll(() -> shop.transaction(() -> shop.sellUnderLock(id)));
  }

  @Test
  void twiceInOneTransaction() {
    assertStoresAll(
        2,
        () ->
            shop.transaction(() -> {
              shop.sellUnderLock(id);
              shop.sellUnderLock(id);
            }));
  }

  @Test
  void afterAReadAtReadCommitted() {
    assertStoresAll(() ->
        shop.transaction(
            Isolation.READ_COMMITTED,
            () -> {
              shop.read(id);
              shop.sellUnderLock(id);
            }));
  }

  @Test
  void insideLockedOfTheSameName() {
    assertStoresAll(
        () -> methods().locked(id, () -> shop.transaction(() -> shop.sellUnderLock(id))));
  }

  @Test
  void insideAFencedMethodOfTheSameName() {
    assertStoresAll(() -> methods().fenced(id, () -> shop.sellUnderLock(id)));
  }

  @Test
  void aroundAFencedMethodOfTheSameName() {
    assertStoresAll(this::lockAroundFencedMethod);
  }

  @Test
  void aroundAFencedMethodOfTheSameName_inATransaction() {
    assertStoresAll(() -> shop.transaction(this::lockAroundFencedMethod));
  }

  private void lockAroundFencedMethod() {
    shop.withLock(id, () -> methods().fenced(id, () -> shop.sell(id)));
  }

  private Shop.Methods methods() {
    return shop.bean(Shop.Methods.class);
  }
}
