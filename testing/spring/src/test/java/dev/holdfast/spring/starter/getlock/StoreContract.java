package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.Locked.Release.AFTER_TRANSACTION;
import static dev.holdfast.spring.starter.getlock.Threads.fromFourThreads;
import static dev.holdfast.spring.starter.getlock.Threads.isFree;
import static dev.holdfast.spring.starter.getlock.Threads.onAnotherThread;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What {@code getLock} needs from a store, as a second client of that store sees it. */
@TestInstance(PER_CLASS)
@SuppressWarnings("LockNotBeforeTry") // When the unlock comes is the subject.
abstract class StoreContract {

  static final Duration LEASE_TIME = Duration.ofSeconds(2);

  private final List<AutoCloseable> started = new ArrayList<>();
  Shop shop;
  LockClient rival;
  String id;

  /** Starts the store's servers, and then calls {@link #connect}. */
  abstract void startStore();

  <T extends AutoCloseable> T closedLater(T resource) {
    started.add(0, resource);
    return resource;
  }

  /** Starts an application whose data is not in its lock store. */
  void connect(String store) {
    connect(Database.POSTGRESQL.create(), "holdfast.url=" + store, store);
  }

  void connect(String database, String storeProperty, String store) {
    shop = closedLater(new Shop(database, Access.MYBATIS, storeProperty, Shop.STRICT));
    rival = closedLater(LockClient.connect(store));
  }

  @BeforeAll
  void start() {
    startStore();
  }

  @AfterAll
  void stop() throws Exception {
    Shop.closeAll(started.toArray(AutoCloseable[]::new));
  }

  @BeforeEach
  void addProduct() {
    id = shop.newProduct();
  }

  @Test
  void lock_isKeptUntilTheCommit() {
    assertKeptUntilTheCommit(shop.holdfast.getLock(id), rival.lock(id));
  }

  @Test
  void multiLock_isKeptUntilTheCommit() {
    HoldfastTemplate holdfast = shop.holdfast;
    assertKeptUntilTheCommit(
        holdfast.getMultiLock(holdfast.getLock(id), holdfast.getLock(id + "b")),
        rival.lock(id),
        rival.lock(id + "b"));
  }

  void assertKeptUntilTheCommit(HoldfastLock lock, Lock... excluded) {
    shop.transaction(() -> {
      lock.lock();
      assertThat(lock.isHeldByCurrentThread()).isTrue();
      shop.sell(id);
      lock.unlock();
      assertThat(lock.isHeldByCurrentThread()).isFalse();
      assertThat(lock.isLocked()).isTrue();
      assertThat(excluded).noneMatch(Threads::isFree);
    });
    assertThat(shop.stored(id)).isEqualTo(1);
    assertThat(lock.isLocked()).isFalse();
    assertThat(excluded).allMatch(Threads::isFree);
  }

  @Test
  void rollback_releases() {
    assertThatThrownBy(() ->
            shop.transaction(() -> {
              shop.sellUnderLock(id);
              throw new ArithmeticException();
            }))
        .isInstanceOf(ArithmeticException.class);
    assertThat(shop.stored(id)).isZero();
    assertThat(isFree(rival.lock(id))).isTrue();
  }

  @Test
  void anotherClientsHold_isSeen() {
    HoldfastLock lock = shop.holdfast.getLock(id);
    rival.lock(id).lock();
    assertThat(lock.isLocked()).isTrue();
    assertThat(lock.remainTimeToLive()).isPositive();
    assertThat(lock.tryLock()).isFalse();
    rival.lock(id).unlock();
    assertThat(lock.isLocked()).isFalse();
    assertThat(lock.remainTimeToLive()).isEqualTo(-2);
  }

  @Test
  void reentryWithALongerLeaseTime_outlastsTheFirst() throws InterruptedException {
    // Loads classes and opens the session, which must not use up the short lease.
    shop.withLock(id, () -> {});
    HoldfastLock lock = shop.holdfast.getLock(id);
    lock.lock(2, SECONDS);
    lock.lock(10, MINUTES);

    // A later lease of the same length shows when the first would have ended.
    onAnotherThread(() -> shop.holdfast.getLock(id + "b").lock(2, SECONDS));
    rival.lock(id + "b").acquire(Duration.ofSeconds(60)).close();

    lock.unlock();
    assertThat(lock.isHeldByCurrentThread()).isTrue();
    assertThat(isFree(rival.lock(id))).isFalse();
    lock.unlock();
    assertThat(isFree(rival.lock(id))).isTrue();
  }

  @Test
  void keptLock_outlastsItsLeaseTime() {
    assertOutlastsItsLeaseTime(rival.lock(id), () -> holdBriefly(shop.holdfast.getLock(id)));
  }

  static void holdBriefly(HoldfastLock lock) {
    lock.lock(LEASE_TIME.toSeconds(), SECONDS);
    lock.unlock();
  }

  void assertOutlastsItsLeaseTime(DistributedLock excluded, Runnable use) {
    // Loads classes and opens the session, which must not use up the short lease.
    shop.transaction(() -> shop.sellUnderLock(id));
    shop.transaction(() -> {
      use.run();
      assertThat(excluded.tryAcquire(LEASE_TIME.plusMillis(500))).isEmpty();
      shop.sell(id);
    });
    assertThat(shop.stored(id)).isEqualTo(2);
    assertThat(isFree(excluded)).isTrue();
  }

  @Test
  void concurrentSales_areAllStored() {
    fromFourThreads(20, () -> shop.transaction(() -> shop.sellUnderLock(id)));
    assertThat(shop.stored(id)).isEqualTo(20);
  }

  @Test
  void fencedLocks_storeConcurrentSales() {
    HoldfastLock lock = shop.holdfast.getLock(id).fenced();
    fromFourThreads(
        8,
        () -> {
          shop.transaction(() -> shop.withLock(lock, () -> shop.sell(id)));
          shop.withLock(lock, () -> shop.transaction(() -> shop.sell(id)));
          shop.withLock(lock, () -> shop.sell(id));
        });
    assertThat(shop.stored(id)).isEqualTo(24);
  }

  @Test
  void fencedLock_cannotOverwriteItsSuccessor() {
    assertCannotOverwriteItsSuccessor(shop.holdfast.getLock(id));
  }

  @Test
  void fencedMultiLock_cannotOverwriteItsSuccessor() {
    HoldfastTemplate holdfast = shop.holdfast;
    assertCannotOverwriteItsSuccessor(
        holdfast.getMultiLock(holdfast.getLock(id), holdfast.getLock(id + "b")));
  }

  /** The holder's transaction begins after the successor's commit. */
  void assertCannotOverwriteItsSuccessor(HoldfastLock plain) {
    HoldfastLock lock = plain.fenced();
    HoldfastLock next = shop.holdfast.getLock(id).fenced();
    try {
      lockAndLose(lock);
      onAnotherThread(() -> shop.withLock(next, () -> shop.transaction(() -> shop.sell(id))));

      ThrowingCallable write = () -> shop.bean(Shop.Products.class).store(id, 10);
      assertThatThrownBy(() -> shop.transaction(write)).isInstanceOf(FencedRollbackException.class);
      assertThatThrownBy(write).isInstanceOf(FencedRollbackException.class);
    } finally {
      if (lock.isHeldByCurrentThread()) {
        lock.unlock();
      }
    }
    assertThat(shop.stored(id)).isEqualTo(1);

    shop.withLock(lock, () -> shop.transaction(() -> shop.sell(id)));
    assertThat(shop.stored(id)).isEqualTo(2);
  }

  void lockAndLose(HoldfastLock lock) {
    lock.lock();
    assertThat(rival.lock(id).forceUnlock()).isTrue();
  }

  /** For a store with fair and read-write locks. */
  abstract static class WithQueues extends StoreContract {
    @Test
    void fairLock_isKeptUntilTheCommit() {
      assertKeptUntilTheCommit(shop.holdfast.getFairLock(id), rival.fairLock(id));
    }

    @Test
    void writeLock_isKeptUntilTheCommit() {
      assertKeptUntilTheCommit(
          shop.holdfast.getReadWriteLock(id).writeLock(), rival.readWriteLock(id).readLock());
    }

    @Test
    void keptReadLockPermitAndFencedLock_outlastTheirLeaseTimes() {
      HoldfastTemplate.Call permit = shop.holdfast.lock(id + "p").permits(1);
      HoldfastTemplate.Call fenced = shop.holdfast.lock(id + "f").fenced();
      List<HoldfastTemplate.Call> calls = List.of(fenced, permit);
      calls.forEach(it -> it.run(() -> {}));
      // The commit checks all three.
      assertOutlastsItsLeaseTime(
          rival.readWriteLock(id).writeLock(),
          () -> {
            calls.forEach(it -> it.lease(LEASE_TIME).release(AFTER_TRANSACTION).run(() -> {}));
            holdBriefly(shop.holdfast.getReadWriteLock(id).readLock());
          });
    }

    @Test
    void fencedFairLock_cannotOverwriteItsSuccessor() {
      assertCannotOverwriteItsSuccessor(shop.holdfast.getFairLock(id));
    }

    @Test
    void fencedWriteLock_cannotOverwriteItsSuccessor() {
      assertCannotOverwriteItsSuccessor(shop.holdfast.getReadWriteLock(id).writeLock());
    }

    @Test
    void readLock_isShared_andKeptUntilTheCommit() {
      HoldfastLock lock = shop.holdfast.getReadWriteLock(id).readLock();
      lock.lock();
      assertThat(isFree(rival.readWriteLock(id).readLock())).isTrue();
      lock.unlock();
      assertKeptUntilTheCommit(lock, rival.readWriteLock(id).writeLock());
    }
  }

  /** For a store whose lock is a single key. */
  abstract static class WithoutQueues extends StoreContract {
    /** Its holders cannot be revoked, so the successor waits for the lease time. */
    @Override
    void lockAndLose(HoldfastLock lock) {
      // Loads classes and opens the session, which must not use up the short lease.
      shop.withLock(lock, () -> {});
      lock.lock(1, SECONDS);
    }

    @Test
    void fairAndReadLocks_areRefused_andLeaveTheTransactionUsable() {
      shop.transaction(() -> {
        assertThatThrownBy(() -> shop.holdfast.getFairLock(id).lock())
            .isInstanceOf(StoreRefusedException.class);
        assertThatThrownBy(() -> shop.holdfast.getReadWriteLock(id).readLock().lock())
            .isInstanceOf(UnsupportedOperationException.class);
        shop.sellUnderLock(id);
      });
      assertThat(shop.stored(id)).isEqualTo(1);
      assertThat(isFree(rival.lock(id))).isTrue();
    }
  }
}
