package dev.holdfast.spring.starter;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.CapacityExceededException;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LatchLostException;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.NotHeldException;
import dev.holdfast.PermitsNotSetException;
import dev.holdfast.RevokeMode;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RSemaphore;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/**
 * Runs each idiom of the migration guide on Redisson and on Holdfast. It is here because the two
 * starters' tests have Redisson 3 and 4 on their class paths.
 */
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry") // Many of the idioms never unlock.
class RedissonIdiomsTest {

  private static final Duration LONG = Duration.ofMinutes(10);

  private static RedisServer redis;
  private static RedissonClient redisson;
  private static RedissonClient otherRedisson;
  private static LockClient holdfast;
  private static LockClient otherHoldfast;
  private static LockClient sharing;

  private final String name = UUID.randomUUID().toString();
  // The default layout shares no keys with Redisson, so these are two separate locks.
  private final RLock theirs = redisson.getLock(name);
  private final DistributedLock ours = holdfast.lock(name);
  private final RLock theirRival = otherRedisson.getLock(name);
  private final DistributedLock ourRival = otherHoldfast.lock(name);

  @BeforeAll
  static void start() {
    redis = RedisServer.start();
    redisson = newRedisson();
    otherRedisson = newRedisson();
    holdfast = LockClient.connect(redis.uri());
    otherHoldfast = LockClient.connect(redis.uri());
    sharing = LockClient.connect(redis.uri() + "?layout=redisson");
    // Loads classes and opens sessions, which must not use up a short lease.
    for (Lock lock : List.of(redisson.getLock("a"), holdfast.lock("a"), sharing.lock("a"))) {
      assertThat(lock.tryLock()).isTrue();
      lock.unlock();
    }
  }

  private static RedissonClient newRedisson() {
    Config config = new Config().setNettyThreads(2);
    config
        .useSingleServer()
        .setAddress(redis.uri())
        .setConnectionMinimumIdleSize(1)
        .setTimeout(60_000);
    return Redisson.create(config);
  }

  @AfterAll
  static void stop() {
    List.of(holdfast, otherHoldfast, sharing).forEach(LockClient::close);
    List.of(redisson, otherRedisson).forEach(client -> client.shutdown(0, 10, SECONDS));
    redis.close();
  }

  @Test
  void periodicJobThatNeverUnlocks_keepsTheLock() throws Exception {
    String shared = name + "-shared";
    for (int run = 1; run <= 12; run++) {
      assertThat(theirs.tryLock(0, 3, SECONDS)).isTrue();
      assertThat(ours.tryLock(0, 3, SECONDS)).isTrue();
      assertThat(sharing.lock(shared).tryLock(0, 3, SECONDS)).isTrue();
      for (Lock rival : List.of(theirRival, ourRival, otherRedisson.getLock(shared))) {
        assertThat(rival.tryLock(100, MILLISECONDS)).isFalse();
      }
      assertThat(
              List.of(
                  theirs.getHoldCount(), ours.getHoldCount(), sharing.lock(shared).getHoldCount()))
          .containsOnly(run);
    }
  }

  @Test
  void reentryWithAShorterTime_shortensOnlyInRedisson() throws Exception {
    ours.lock(10, MINUTES);
    ours.lock(50, MILLISECONDS);
    theirs.lock(10, MINUTES);
    theirs.lock(50, MILLISECONDS);
    assertThat(theirRival.tryLock(30, SECONDS)).isTrue();
    assertThat(ourRival.tryLock()).isFalse();
  }

  @Test
  void reentryWithoutATime_renewsOnlyInRedisson() throws Exception {
    theirs.lock(2, SECONDS);
    redisson.getLock(name).lock();
    ours.lock(2, SECONDS);
    ours.lock();
    assertThat(ourRival.tryLock(30, SECONDS)).isTrue();
    assertThat(theirRival.tryLock(200, MILLISECONDS)).isFalse();
  }

  @Test
  void leaseTimeZero_isRenewed() throws Exception {
    assertThat(theirs.tryLock(0, 0, SECONDS)).isTrue();
    assertThat(ours.tryLock(0, 0, SECONDS)).isTrue();
    assertThat(List.of(theirs.remainTimeToLive(), ours.remaining().toMillis()))
        .allMatch(millis -> millis > 10_000);
  }

  @Test
  void remainingTime_isLimitedByTheSessionTtl_onlyInHoldfast() {
    theirs.lock(300, SECONDS);
    ours.lock(300, SECONDS);
    assertThat(theirs.remainTimeToLive()).isGreaterThan(60_000);
    assertThatThrownBy(
            () -> ours.currentLease().orElseThrow().requireRemaining(Duration.ofSeconds(60)))
        .hasMessageContaining("sessionTtl of 30s")
        .hasMessageNotContaining("new lease");
  }

  @Test
  void forceUnlock_ofOnesOwnHold() throws Exception {
    for (int i = 0; i < 100; i++) {
      assertThat(ours.tryLock(1, 60, SECONDS)).isEqualTo(theirs.tryLock(1, 60, SECONDS)).isTrue();
      assertThat(ours.forceUnlock()).isEqualTo(theirs.forceUnlock()).isTrue();
    }
    assertThat(ours.forceUnlock()).isEqualTo(theirs.forceUnlock()).isFalse();
  }

  @Test
  void forceUnlock_afterOnesOwnLeaseTime_removesTheNextHolder() throws Exception {
    theirs.lock(100, MILLISECONDS);
    ours.lock(100, MILLISECONDS);
    assertThat(ourRival.tryLock(30, SECONDS)).isEqualTo(theirRival.tryLock(30, SECONDS)).isTrue();
    assertThat(ours.forceUnlock()).isEqualTo(theirs.forceUnlock()).isTrue();
    assertThat(ours.tryLock()).isEqualTo(theirs.tryLock()).isTrue();
  }

  @Test
  void forceUnlock_byAnotherClient_failsTheHoldersNextLock_onlyInHoldfast() throws Exception {
    theirs.lock(10, MINUTES);
    ours.lock(10, MINUTES);
    assertThat(ourRival.forceUnlock()).isEqualTo(theirRival.forceUnlock()).isTrue();
    assertThatThrownBy(() -> ours.tryLock(0, 10, MINUTES)).isInstanceOf(LockLostException.class);
    assertThat(ours.tryLock(0, 10, MINUTES)).isEqualTo(theirs.tryLock(0, 10, MINUTES)).isTrue();
  }

  @Test
  void forceUnlock_ofARedissonHolder_needsRedisson() {
    theirs.lock(10, MINUTES);
    assertThatThrownBy(sharing.lock(name)::forceUnlock)
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("Redisson");
    assertThat(theirRival.forceUnlock()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cooldownOrReservation_outlivesItsClient_untilAnotherReleasesIt(boolean layout)
      throws Exception {
    RedissonClient old = newRedisson();
    assertThat(old.getLock(name).tryLock(0, 10, MINUTES)).isTrue();
    old.shutdown(0, 10, SECONDS);
    try (LockClient client = LockClient.connect(redis.uri() + (layout ? "?layout=redisson" : ""))) {
      client.lock(name + "-seat").atLeast(LONG).tryAcquire(Duration.ZERO).orElseThrow().close();
    }
    DistributedLock seat = (layout ? sharing : holdfast).lock(name + "-seat");
    assertThat(seat.tryLock()).isEqualTo(theirs.tryLock()).isFalse();
    assertThat(seat.forceUnlock()).isEqualTo(theirs.forceUnlock()).isTrue();
    assertThat(seat.tryLock()).isEqualTo(theirs.tryLock()).isTrue();
  }

  @Test
  void unlockAsync_becomesUnlock() throws Exception {
    theirs.lock(10, MINUTES);
    theirs.unlockAsync().get();
    ours.lock(10, MINUTES);
    try (LogCapture log = LogCapture.warningsOf("dev.holdfast.store.support")) {
      assertThat(ours.currentLease().orElseThrow().closeAsync()).isCompletedExceptionally();
      assertThat(log.lines()).singleElement().asString().contains("WARNING", name, "unlock()");
    }
    ours.unlock();
    assertThat(ourRival.tryLock()).isEqualTo(theirRival.tryLock()).isTrue();
  }

  @Test
  void stock_survivesARestart_onlyIfTheTotalIsReduced() {
    long byRedisson = 0;
    long byAcquiring = 0;
    long byReducing = 0;
    for (int start = 0; start < 2; start++) {
      RedissonClient old = newRedisson();
      try (var client =
          LockClient.builder(redis.uri()).sessionTtl(Duration.ofSeconds(5)).connect()) {
        RSemaphore original = old.getSemaphore(name);
        DistributedSemaphore acquired = client.semaphore(name);
        DistributedSemaphore reduced = client.semaphore(name + "-reduced");
        original.trySetPermits(20);
        acquired.trySetPermits(20);
        reduced.trySetPermits(20);
        await().atMost(Duration.ofSeconds(60)).until(() -> acquired.availablePermits() == 20);
        for (int order = 0; order < 30; order++) {
          byRedisson += original.tryAcquire() ? 1 : 0;
          byAcquiring += acquired.tryAcquire().isPresent() ? 1 : 0;
          byReducing += sell(reduced) ? 1 : 0;
        }
        client.shutdown(Duration.ZERO);
      } finally {
        old.shutdown(0, 10, SECONDS);
      }
    }
    assertThat(byReducing).isEqualTo(byRedisson).isEqualTo(20);
    assertThat(byAcquiring).isEqualTo(40);
  }

  private static boolean sell(DistributedSemaphore stock) {
    try {
      stock.addPermits(-1);
      return true;
    } catch (IllegalArgumentException soldOut) {
      return false;
    }
  }

  @Test
  void expirablePermit_expires_orIsReleasedByItsId() throws Exception {
    var original = redisson.getPermitExpirableSemaphore(name);
    DistributedSemaphore ported = holdfast.semaphore(name);
    assertThat(ported.trySetPermits(1)).isEqualTo(original.trySetPermits(1)).isTrue();
    original.acquire(200, MILLISECONDS);
    var _ = ported.leaseTime(Duration.ofMillis(200)).acquire();
    String id = original.tryAcquire(30, 600, SECONDS);
    var unusedPermit = ported.leaseTime(LONG).note(id).acquire();
    assertThat(ported.availablePermits()).isEqualTo(original.availablePermits()).isZero();
    otherRedisson.getPermitExpirableSemaphore(name).release(id);
    for (var holder : otherHoldfast.semaphore(name).inspect().holders()) {
      if (holder.party().note().equals(id)) {
        otherHoldfast.revoke(name, holder.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
      }
    }
    assertThat(ported.availablePermits()).isEqualTo(original.availablePermits()).isOne();
  }

  @Test
  void semaphore_throwsWhereRedissonRefusesOrWaits() throws Exception {
    try (LockClient client =
        LockClient.builder(redis.uri()).defaultWait(Duration.ofMillis(100)).connect()) {
      RSemaphore original = redisson.getSemaphore(name);
      DistributedSemaphore ported = client.semaphore(name);
      assertThat(original.availablePermits()).isZero();
      assertThatThrownBy(ported::availablePermits).isInstanceOf(PermitsNotSetException.class);
      assertThat(ported.trySetPermits(2)).isEqualTo(original.trySetPermits(2));
      assertThat(original.tryAcquire(3)).isFalse();
      assertThatThrownBy(() -> ported.tryAcquire(3)).isInstanceOf(CapacityExceededException.class);
      assertThat(ported.tryAcquire(2).isPresent()).isEqualTo(original.tryAcquire(2));
      var waiter = original.acquireAsync();
      assertThatThrownBy(ported::acquire).isInstanceOf(LockNotAcquiredException.class);
      original.release();
      waiter.get();
    }
  }

  @Test
  void deletedLatch_failsItsWaiters_onlyInHoldfast() throws Exception {
    var original = redisson.getCountDownLatch(name);
    var ported = holdfast.countDownLatch(name);
    assertThat(ported.trySetCount(1)).isEqualTo(original.trySetCount(1));
    var theirWaiter = original.awaitAsync();
    var ourWaiter = ported.awaitAsync(LONG);
    try (var raw = redis.raw()) {
      // The waiter adds a second key.
      await().until(() -> ((List<?>) raw.command("KEYS", "{hf:*" + name)).size() > 1);
    }
    assertThat(ported.delete()).isEqualTo(original.delete());
    assertThat(original.await(30, SECONDS)).isTrue();
    assertThat(theirWaiter.toCompletableFuture().isCompletedExceptionally()).isFalse();
    assertThatThrownBy(ourWaiter::get).hasCauseInstanceOf(LatchLostException.class);
  }

  @Test
  void newReader_passesAWaitingWriter_onlyInRedisson() throws Exception {
    redisson.getReadWriteLock(name).readLock().lock(10, MINUTES);
    holdfast.readWriteLock(name).readLock().lock(10, MINUTES);
    var theirWriter = otherRedisson.getReadWriteLock(name).writeLock().lockAsync(-1);
    var ourWriter = ourRival.acquireAsync(LONG);
    await().until(() -> !ours.inspect().queue().isEmpty());
    assertThat(otherRedisson.getReadWriteLock(name).readLock().tryLock()).isTrue();
    assertThat(otherHoldfast.readWriteLock(name).readLock().tryLock()).isFalse();
    // In Redisson, this removes the other reader too.
    assertThat(redisson.getReadWriteLock(name).readLock().forceUnlock()).isTrue();
    theirWriter.get();
    assertThat(holdfast.readWriteLock(name).readLock().forceUnlock()).isTrue();
    ourWriter.get().close();
  }

  @Test
  void longNamesAndLargeMultiLocks_areRefused_onlyInHoldfast() {
    String longName = "n".repeat(1_025);
    assertThat(redisson.getLock(longName).tryLock()).isTrue();
    assertThatThrownBy(() -> holdfast.lock(longName)).isInstanceOf(IllegalArgumentException.class);
    List<String> names = IntStream.range(0, 1_025).mapToObj(i -> name + i).toList();
    assertThat(
            redisson
                .getMultiLock(names.stream().map(redisson::getLock).toArray(RLock[]::new))
                .tryLock())
        .isTrue();
    assertThatThrownBy(() -> holdfast.multiLock(names.stream().map(holdfast::lock).toList()))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @SuppressWarnings("deprecation") // Applications still use getRedLock.
  void redLock_usesTheSameKey_andIgnoresAnUnlockWithoutAHold() {
    assertThat(redisson.getRedLock(theirs).tryLock()).isTrue();
    otherRedisson.getRedLock(theirRival).unlock();
    // The keys of redlock://, on one server.
    try (LockClient plain = LockClient.connect(redis.uri().replace("redis:", "redis-plain:"))) {
      assertThatThrownBy(plain.lock(name)::tryLock).hasMessageContaining("WRONGTYPE");
      assertThatThrownBy(plain.lock(name)::unlock).isInstanceOf(NotHeldException.class);
    }
  }
}
