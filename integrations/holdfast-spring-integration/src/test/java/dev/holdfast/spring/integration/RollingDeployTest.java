package dev.holdfast.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.testing.migration.RunLog;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessException;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * Migrates from Spring Integration's JDBC registry to the SQL store, in one PostgreSQL database.
 */
// The tests lock and unlock without try/finally, and Spring Integration 6.5 has only raw types.
@SuppressWarnings({"LockNotBeforeTry", "rawtypes"})
@Timeout(120)
class RollingDeployTest {

  private static final RegistryDatabase DATABASE = new RegistryDatabase();

  enum Version {
    OLD,
    BOTH,
    NEW
  }

  /** An old lock that stays busy, and adds up how long it was asked to wait. */
  @SuppressWarnings("serial") // Never serialized.
  private static final class BusyLock extends ReentrantLock {
    // Written by the waiter, and read once it has ended.
    long waitedMillis;

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
      waitedMillis += unit.toMillis(time);
      unit.sleep(time);
      return false;
    }
  }

  private final String key = UUID.randomUUID().toString();
  private final LockClient client = DATABASE.connect();
  private final HoldfastLockRegistry holdfast = new HoldfastLockRegistry(client, "app");
  private final HoldfastLockRegistry both = holdfast.alsoLocking(DATABASE.oldRegistry());
  private final Lock lock = both.obtain(key);

  @AfterEach
  void disconnect() {
    DATABASE.closeClients();
  }

  @AfterAll
  static void stop() {
    DATABASE.close();
  }

  private Lock lockOf(Version version) {
    LockRegistry registry =
        switch (version) {
          case OLD -> DATABASE.oldRegistry();
          case BOTH ->
              new HoldfastLockRegistry(DATABASE.connect(), "app")
                  .alsoLocking(DATABASE.oldRegistry());
          case NEW -> new HoldfastLockRegistry(DATABASE.connect(), "app");
        };
    return registry.obtain(key);
  }

  private Lock heldBy(Version version) {
    Lock held = lockOf(version);
    held.lock();
    return held;
  }

  private RunLog.Instance instance(Version version) {
    Lock own = lockOf(version);
    return work -> {
      own.lockInterruptibly();
      try {
        work.run();
      } finally {
        own.unlock();
      }
    };
  }

  private boolean isHoldfastLocked() {
    return client.lock("app:" + key).isLocked();
  }

  private void assertBothLocked(boolean expected) {
    assertThat(isHoldfastLocked()).isEqualTo(expected);
    assertThat(DATABASE.hasOldLock(key)).isEqualTo(expected);
  }

  private static Thread start(Runnable task) {
    Thread thread = new Thread(task);
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  /**
   * Starts a task, and returns once it holds Holdfast's lock and sleeps between attempts to acquire
   * the old lock.
   */
  private Thread startWaitingForTheOldLock(Runnable task) {
    Thread thread = start(task);
    await().until(() -> isHoldfastLocked() && thread.getState() == Thread.State.TIMED_WAITING);
    return thread;
  }

  @ParameterizedTest
  @CsvSource({"OLD, BOTH", "BOTH, BOTH", "BOTH, NEW"})
  @Tag("slow")
  void consecutiveVersions_neverOverlap(Version one, Version other) throws Exception {
    assertThat(RunLog.countOverlaps(DATABASE.jdbcUrl(), instance(one), instance(other))).isZero();
  }

  @Test
  @Tag("slow")
  void skippingTheVersionWithBothLocks_letsRunsOverlap() throws Exception {
    assertThat(
            RunLog.countOverlaps(DATABASE.jdbcUrl(), instance(Version.OLD), instance(Version.NEW)))
        .isPositive();
  }

  @Test
  void reentry_keepsBothLocksUntilTheLastUnlock() throws Exception {
    lock.lock();
    assertThat(both.obtain(key).tryLock()).isTrue();
    lock.lockInterruptibly();
    lock.unlock();
    lock.unlock();
    assertBothLocked(true);

    lock.unlock();
    assertBothLocked(false);
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void eitherLockBusy_leavesTheOtherFree() throws Exception {
    Lock oldHolder = heldBy(Version.OLD);
    assertThat(lock.tryLock()).isFalse();
    assertThat(lock.tryLock(200, TimeUnit.MILLISECONDS)).isFalse();
    assertThat(isHoldfastLocked()).isFalse();
    oldHolder.unlock();

    heldBy(Version.NEW);
    assertThat(lock.tryLock(200, TimeUnit.MILLISECONDS)).isFalse();
    assertThat(DATABASE.hasOldLock(key)).isFalse();
  }

  @Test
  @Tag("slow")
  void timeout_coversBothLocks() throws Exception {
    Duration wait = Duration.ofSeconds(3);
    BusyLock old = new BusyLock();
    Lock timed = holdfast.alsoLocking((LockRegistry) unusedKey -> old).obtain(key);
    Lease newHolder = DATABASE.connect().lock("app:" + key).acquire();
    FutureTask<Boolean> waiter =
        new FutureTask<>(() -> timed.tryLock(wait.toMillis(), TimeUnit.MILLISECONDS));
    long start = System.nanoTime();
    start(waiter);
    await().until(() -> waiter.isDone() || !client.lock("app:" + key).inspect().queue().isEmpty());
    assertThat(newHolder.closeAfter(Duration.ofMillis(2_500))).isTrue();

    assertThat(waiter.get()).isFalse();

    assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(wait);
    // However slow the machine is, the wait for the old lock is at most the time that remains after
    // acquiring Holdfast's lock.
    assertThat(old.waitedMillis).isLessThanOrEqualTo(500);
  }

  @Test
  @Tag("slow")
  void waiterForTheOldLock_periodicallyReleasesHoldfast() throws Exception {
    Lock oldHolder = heldBy(Version.OLD);
    FutureTask<Boolean> waiter = new FutureTask<>(lock::lock, true);
    startWaitingForTheOldLock(waiter);

    DATABASE.connect().lock("app:" + key).acquire(Duration.ofSeconds(8)).close();

    assertThat(waiter).isNotDone();
    oldHolder.unlock();
    assertThat(waiter.get()).isTrue();
    assertBothLocked(true);
  }

  @Test
  void leaseLostWhileWaitingForTheOldLock_isNotReportedAsAcquired() throws Exception {
    Lock oldHolder = heldBy(Version.OLD);
    FutureTask<Boolean> waiter = new FutureTask<>(lock::lock, true);
    startWaitingForTheOldLock(waiter);

    client.shutdown(Duration.ZERO);
    oldHolder.unlock();

    assertThatThrownBy(waiter::get).hasCauseInstanceOf(CannotAcquireLockException.class);
    assertThat(DATABASE.hasOldLock(key)).isFalse();
  }

  @Test
  void leaseLostJustBeforeTheOldLockIsGranted_leavesNeitherLocked() {
    LockRegistry old = DATABASE.oldRegistry();
    LockRegistry slow =
        lockKey -> {
          client.shutdown(Duration.ZERO);
          return old.obtain(lockKey);
        };

    assertThat(holdfast.alsoLocking(slow).obtain(key).tryLock()).isFalse();
    assertThat(DATABASE.hasOldLock(key)).isFalse();
  }

  @Test
  void interruptWhileWaitingForTheOldLock_releasesHoldfast() {
    heldBy(Version.OLD);
    FutureTask<Boolean> waiter = new FutureTask<>(() -> lock.tryLock(1, TimeUnit.MINUTES));

    startWaitingForTheOldLock(waiter).interrupt();

    assertThatThrownBy(waiter::get).hasCauseInstanceOf(InterruptedException.class);
    assertThat(isHoldfastLocked()).isFalse();
  }

  @Test
  void lockAndUnlock_ignoreInterrupts_andKeepTheFlag() throws Exception {
    Lock oldHolder = heldBy(Version.OLD);
    FutureTask<Boolean> waiter =
        new FutureTask<>(() -> {
          lock.lock();
          lock.lock();
          lock.unlock();
          lock.unlock();
          return Thread.interrupted();
        });

    startWaitingForTheOldLock(waiter).interrupt();
    oldHolder.unlock();

    assertThat(waiter.get()).isTrue();
    assertBothLocked(false);
  }

  @Test
  void oldRegistryFails_releasesHoldfast() {
    DATABASE.withoutOldTable(
        () -> assertThatThrownBy(lock::lock).isInstanceOf(CannotAcquireLockException.class));

    assertBothLocked(false);
  }

  @Test
  void oldUnlockFails_stillReleasesHoldfast() {
    lock.lock();

    DATABASE.withoutOldTable(
        () -> assertThatThrownBy(lock::unlock).isInstanceOf(DataAccessException.class));

    assertThat(isHoldfastLocked()).isFalse();
  }

  @Test
  void oldLockExpired_isReportedByReentryRenewalAndUnlock() {
    lock.lock();
    both.renewLock(key);
    DATABASE.expireOldLock(key);
    heldBy(Version.OLD);

    assertThatThrownBy(lock::tryLock).isInstanceOf(CannotAcquireLockException.class);
    assertThatThrownBy(() -> both.renewLock(key)).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThat(isHoldfastLocked()).isFalse();
    assertThat(DATABASE.hasOldLock(key)).isTrue();
  }

  @Test
  void leaseLost_unlockStillReleasesTheOldLock() throws Exception {
    lock.lock();
    long token = client.lock("app:" + key).inspect().holders().get(0).fencingToken();
    var _ = DATABASE.connect().revoke("app:" + key, token, RevokeMode.FORCE, Duration.ofSeconds(1));
    await().atMost(Duration.ofSeconds(30)).until(() -> client.status().held().isEmpty());
    both.expireUnusedOlderThan(0);

    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThat(DATABASE.hasOldLock(key)).isFalse();
  }

  @Test
  void ttl_startsOnceBothLocksAreHeld() throws Exception {
    Lock oldHolder = heldBy(Version.OLD);
    Lock timed =
        new HoldfastLockRegistry(client, "app", Duration.ofMillis(1))
            .alsoLocking(DATABASE.oldRegistry())
            .obtain(key);
    FutureTask<Boolean> waiter = new FutureTask<>(timed::lock, true);
    startWaitingForTheOldLock(waiter);

    oldHolder.unlock();

    assertThat(waiter.get()).isTrue();
    await().until(() -> !isHoldfastLocked());
  }

  @Test
  void oldRegistryWithoutRenewal_keepsItsHoldCount() throws Exception {
    LockRegistry local = new DefaultLockRegistry();
    HoldfastLockRegistry registry = holdfast.alsoLocking(local);
    registry.obtain(key).lock();
    registry.renewLock(key);
    registry.obtain(key).unlock();

    FutureTask<Boolean> other = new FutureTask<>(() -> local.obtain(key).tryLock());
    start(other);
    assertThat(other.get()).isTrue();
  }

  @Test
  void oldRegistryWithoutRenewal_reportsItsLostLock() {
    LockRegistry old = DATABASE.oldRegistry();
    HoldfastLockRegistry registry =
        holdfast.alsoLocking((LockRegistry) unusedKey -> old.obtain(key));
    registry.obtain(key).lock();
    DATABASE.expireOldLock(key);
    heldBy(Version.OLD);

    assertThatThrownBy(() -> registry.renewLock(key)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void oldHoldfastRegistry_getsTheRenewalScheduler() throws Exception {
    Duration ttl = Duration.ofMillis(100);
    try (LockClient oldStore = LockClient.connect("memory:")) {
      HoldfastLockRegistry next = new HoldfastLockRegistry(client, "app", ttl);
      next.setRenewalTaskScheduler(new ThreadPoolTaskScheduler());
      Lock renewed = next.alsoLocking(new HoldfastLockRegistry(oldStore, "app", ttl)).obtain(key);
      renewed.lock();

      assertThat(oldStore.lock("app:" + key).tryAcquire(ttl.multipliedBy(3))).isEmpty();
      assertThat(isHoldfastLocked()).isTrue();
      renewed.unlock();
    }
  }

  @Test
  void unusableOldRegistries_areRejected() {
    assertThatThrownBy(() -> holdfast.alsoLocking(new HoldfastLockRegistry(client, "app")))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> both.alsoLocking(DATABASE.oldRegistry()))
        .isInstanceOf(IllegalStateException.class);
  }
}
