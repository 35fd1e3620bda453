package dev.holdfast.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * Tests the contract of Spring Integration's lock registries, with two clients of one Redis server.
 */
// The tests lock and unlock at specific points, without try/finally.
@SuppressWarnings("LockNotBeforeTry")
class HoldfastLockRegistryTest {

  private static final Duration SHORT = Duration.ofMillis(100);

  private static final TwoProcesses PROCESSES = new TwoProcesses();

  private final String key = UUID.randomUUID().toString();
  private final HoldfastLockRegistry registry = new HoldfastLockRegistry(PROCESSES.one, "test");
  private final HoldfastLockRegistry remoteRegistry =
      new HoldfastLockRegistry(PROCESSES.other, "test");
  private final Lock lock = registry.obtain(key);
  private final Lock remoteLock = remoteRegistry.obtain(key);

  @AfterAll
  static void disconnect() {
    PROCESSES.close();
  }

  private static void inAnotherThread(Runnable action) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    Thread thread =
        new Thread(() -> {
          try {
            action.run();
            done.complete(null);
          } catch (RuntimeException | Error failure) {
            done.completeExceptionally(failure);
          }
        });
    thread.start();
    assertThat(done).succeedsWithin(Duration.ofSeconds(20));
  }

  @Test
  void lock_isReentrant_andExcludesOtherThreadsAndProcesses() throws Exception {
    lock.lock();
    assertThat(registry.obtain(key).tryLock()).isTrue();
    lock.lockInterruptibly();
    lock.unlock();
    lock.unlock();

    inAnotherThread(() -> assertThat(lock.tryLock()).isFalse());
    assertThat(remoteLock.tryLock(SHORT.toMillis(), TimeUnit.MILLISECONDS)).isFalse();

    lock.unlock();
    assertThat(remoteLock.tryLock()).isTrue();
    remoteLock.unlock();
  }

  @Test
  void unlock_byAThreadThatDoesNotOwnIt_isRefused() {
    lock.lock();

    inAnotherThread(() ->
        assertThatThrownBy(lock::unlock)
            .isInstanceOf(IllegalStateException.class)
            .hasMessageContaining(key));
    lock.unlock();
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalStateException.class);
  }

  private void revoke() throws InterruptedException {
    LockView.Holder holder = PROCESSES.other.lock("test:" + key).inspect().holders().get(0);
    var _ =
        PROCESSES.other.revoke(
            "test:" + key, holder.fencingToken(), RevokeMode.FORCE, Duration.ofSeconds(1));
    await("the holder to detect the lost lock")
        .until(() -> PROCESSES.one.status().held().isEmpty());
  }

  @Test
  void afterLossIsReported_threadCanRelock_andUnlockingTheLostLockStillThrows() throws Exception {
    lock.lock();
    revoke();
    assertThatThrownBy(lock::lock).isInstanceOf(CannotAcquireLockException.class);
    lock.lock();
    revoke();
    assertThatThrownBy(() -> registry.renewLock(key)).isInstanceOf(IllegalStateException.class);

    lock.lock();
    assertThat(remoteLock.tryLock()).isFalse();
    lock.unlock();
    assertThat(remoteLock.tryLock()).isTrue();
    remoteLock.unlock();
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThatThrownBy(lock::unlock).hasCauseInstanceOf(LockLostException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void expiredTtl_letsTheThreadLockAgain_andAFailedAttemptHoldsNothing() {
    lock.lock();
    registry.renewLock(key, SHORT);
    remoteLock.lock();
    assertThat(lock.tryLock()).isFalse();
    remoteLock.unlock();

    lock.lock();
    lock.unlock();
    assertThat(remoteLock.tryLock()).isTrue();
    remoteLock.unlock();
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
  }

  @Test
  void expireAfter_endsLocks_unlessARenewalSchedulerIsSet() throws Exception {
    HoldfastLockRegistry expiring = new HoldfastLockRegistry(PROCESSES.one, "test", SHORT);
    Lock timed = expiring.obtain(key);
    timed.lock();
    assertThat(remoteLock.tryLock(20, TimeUnit.SECONDS)).isTrue();
    remoteLock.unlock();
    assertThatThrownBy(timed::unlock).isInstanceOf(ConcurrentModificationException.class);

    expiring.setRenewalTaskScheduler(new ThreadPoolTaskScheduler());
    timed.lock();
    expiring.renewLock(key, SHORT);
    assertThat(remoteLock.tryLock(3 * SHORT.toMillis(), TimeUnit.MILLISECONDS)).isFalse();
    timed.unlock();

    assertThatThrownBy(() -> new HoldfastLockRegistry(PROCESSES.one, "test", Duration.ZERO))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void reentryWithoutATtl_suspendsTheTtlUntilItsUnlock() throws Exception {
    lock.lock();
    registry.renewLock(key, Duration.ofSeconds(1));
    lock.lock();
    assertThat(remoteLock.tryLock(1_100, TimeUnit.MILLISECONDS)).isFalse();
    lock.unlock();
    assertThat(remoteLock.tryLock(30, TimeUnit.SECONDS)).isTrue();
    remoteLock.unlock();
  }

  @Test
  void locks_areEqualByRegistryAndKey() {
    assertThat(registry.obtain(key))
        .isEqualTo(lock)
        .hasSameHashCodeAs(lock)
        .isNotEqualTo(registry.obtain("another"))
        .isNotEqualTo(new HoldfastLockRegistry(PROCESSES.one, "test").obtain(key));
  }

  @Test
  void lostLock_firstReentryAndLastUnlockThrow() throws Exception {
    lock.lock();
    lock.lock();
    revoke();

    assertThatThrownBy(lock::tryLock).isInstanceOf(CannotAcquireLockException.class);
    lock.unlock();
    assertThatThrownBy(lock::unlock)
        .isInstanceOf(ConcurrentModificationException.class)
        .hasCauseInstanceOf(LockLostException.class);
    assertThat(lock.tryLock()).isTrue();
    lock.unlock();
  }

  @Test
  void ttl_expiresTheLock_andCanBeRenewed() throws Exception {
    lock.lock();
    registry.renewLock(key);
    registry.renewLock(key, Duration.ofMinutes(1));
    registry.renewLock(key);
    assertThat(remoteLock.tryLock(SHORT.toMillis(), TimeUnit.MILLISECONDS)).isFalse();

    registry.renewLock(key, SHORT);
    assertThat(remoteLock.tryLock(20, TimeUnit.SECONDS)).isTrue();
    assertThatThrownBy(() -> registry.renewLock(key)).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(lock::unlock)
        .isInstanceOf(ConcurrentModificationException.class)
        .hasMessageContaining(key);
    remoteLock.unlock();
  }

  @Test
  void renewLock_ofALockThatTheThreadDoesNotOwn_isRefused() {
    assertThatThrownBy(() -> registry.renewLock(key)).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> registry.renewLock(key, SHORT))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void expireUnusedOlderThan_discardsOnlyLocksThatAreNoLongerHeld() {
    lock.lock();
    registry.expireUnusedOlderThan(-1000);
    registry.renewLock(key, SHORT);
    remoteLock.lock();

    registry.expireUnusedOlderThan(Duration.ofHours(1).toMillis());
    assertThatThrownBy(() -> registry.renewLock(key)).hasMessageContaining("has expired");
    registry.expireUnusedOlderThan(0);
    assertThatThrownBy(() -> registry.renewLock(key)).hasMessageContaining("does not own");
    assertThat(lock.tryLock()).isFalse();
    remoteLock.unlock();
  }

  @Test
  void interrupt_endsOnlyInterruptibleWaits() {
    remoteLock.lock();
    Thread.currentThread().interrupt();
    assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class);

    Thread.currentThread().interrupt();
    assertThat(lock.tryLock()).isFalse();
    assertThat(Thread.currentThread().isInterrupted()).isTrue();
    remoteLock.unlock();
    lock.lock();
    assertThat(Thread.interrupted()).isTrue();
    lock.unlock();
  }

  @Test
  void executeLocked_runsUnderTheLock() throws Exception {
    LockRegistry<?> typedRegistry = registry;
    String result =
        typedRegistry.executeLocked(
            key,
            () -> {
              assertThat(remoteLock.tryLock()).isFalse();
              return "done";
            });
    assertThat(result).isEqualTo("done");

    remoteLock.lock();
    assertThatThrownBy(() -> typedRegistry.executeLocked(key, SHORT, () -> "never"))
        .isInstanceOf(TimeoutException.class);
    remoteLock.unlock();
  }

  @Test
  void nonStringKey_isRefused() {
    assertThatThrownBy(() -> registry.obtain(42))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("java.lang.Integer");
    assertThatThrownBy(() -> registry.obtain(null)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void closedClient_throwsCannotAcquireLockException() {
    LockClient closed = LockClient.connect("memory:");
    Lock unreachable = new HoldfastLockRegistry(closed, "test").obtain(key);
    closed.close();

    assertThatThrownBy(unreachable::lock).isInstanceOf(CannotAcquireLockException.class);
    assertThatThrownBy(unreachable::tryLock).isInstanceOf(CannotAcquireLockException.class);
  }
}
