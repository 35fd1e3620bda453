package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.starter.getlock.Threads.fromFourThreads;
import static dev.holdfast.spring.starter.getlock.Threads.isFree;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.server.RedisServer;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** With {@code layout=redisson}, ported instances can run beside those that still use Redisson. */
@Tag("slow")
@TestInstance(PER_CLASS)
@SuppressWarnings("LockNotBeforeTry") // When the unlock comes is the subject.
class GetLockRedissonTest {

  private RedisServer redis;
  private RedissonClient redisson;
  private Shop shop;
  private String id;
  private HoldfastLock ours;
  private RLock theirs;

  @BeforeAll
  void start() {
    redis = RedisServer.start();
    Config config = new Config().setNettyThreads(2);
    config
        .useSingleServer()
        .setAddress(redis.uri())
        .setConnectionMinimumIdleSize(1)
        .setTimeout(60_000);
    redisson = Redisson.create(config);
    String store = "holdfast.url=" + redis.uri() + "?layout=redisson";
    shop = new Shop(Database.POSTGRESQL.create(), Access.MYBATIS, store, Shop.STRICT);
  }

  @AfterAll
  void stop() throws Exception {
    Shop.closeAll(shop, () -> redisson.shutdown(0, 10, SECONDS), redis);
  }

  @BeforeEach
  void addProduct() {
    id = shop.newProduct();
    ours = shop.holdfast.getLock(id);
    theirs = redisson.getLock(id);
  }

  @Test
  void redissonsHold_excludesGetLock() {
    theirs.lock();
    assertThat(ours.tryLock()).isFalse();
    assertThat(ours.isLocked()).isTrue();
    assertThat(ours.isHeldByCurrentThread()).isFalse();
    theirs.unlock();
    assertThat(isFree(ours)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 600})
  void getLock_excludesRedisson_untilTheCommit(long leaseTime) {
    shop.transaction(() -> {
      ours.lock(leaseTime, SECONDS);
      assertThat(isFree(theirs)).isFalse();
      shop.sell(id);
      ours.unlock();
      assertThat(isFree(theirs)).isFalse();
    });
    assertThat(shop.stored(id)).isEqualTo(1);
    assertThat(isFree(theirs)).isTrue();
  }

  @Test
  void keptLock_excludesRedisson_beyondItsLeaseTime() {
    shop.transaction(() -> shop.sellUnderLock(id)); // Loads classes and opens the session.
    shop.transaction(() -> {
      StoreContract.holdBriefly(ours);
      assertThat(theirs.tryLock(StoreContract.LEASE_TIME.toSeconds() + 1, SECONDS)).isFalse();
    });
    assertThat(isFree(theirs)).isTrue();
  }

  @Test
  void salesThroughBothLibraries_areAllStored() {
    AtomicInteger calls = new AtomicInteger();
    fromFourThreads(
        80,
        () -> {
          if (calls.incrementAndGet() % 2 == 0) {
            shop.transaction(() -> shop.sellUnderLock(id));
            return;
          }
          assertThat(theirs.tryLock(60, SECONDS)).isTrue();
          try {
            shop.transaction(() -> shop.sell(id));
          } finally {
            theirs.unlock();
          }
        });
    assertThat(shop.stored(id)).isEqualTo(80);
  }
}
