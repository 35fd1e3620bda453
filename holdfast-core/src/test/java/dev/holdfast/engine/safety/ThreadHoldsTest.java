package dev.holdfast.engine.safety;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockLostException;
import dev.holdfast.NotHeldException;
import dev.holdfast.spi.StoreLease;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** S1 and S3 for locks that a thread owns: reentry, downgrades and upgrades. */
@SuppressWarnings("LockNotBeforeTry") // The fixture closes the clients.
class ThreadHoldsTest extends SafetyFixture {

  private final DistributedLock read = client.readWriteLock("k").readLock();

  @Test
  void reenteredLock_isReleasedByTheLastUnlock() {
    lock.lock();
    lock.lock();
    lock.unlock();
    assertThat(holders()).hasSize(1);
    lock.unlock();
    assertThat(holders()).isEmpty();
  }

  @Test
  void otherThread_canNeitherEnterNorUnlock() {
    lock.lock();
    Runnable intruder =
        () -> {
          assertThat(lock.tryLock()).isFalse();
          assertThatThrownBy(lock::unlock).isInstanceOf(NotHeldException.class);
        };
    CompletableFuture.runAsync(intruder, task -> new Thread(task).start()).join();
    assertThat(lock.isHeldByCurrentThread()).isTrue();
  }

  @Test
  void expiredHold_cannotBeReentered_beforeAnyTimerRuns() {
    lock.lock();
    time.pause(VALIDITY);
    assertThatThrownBy(lock::tryLock).isInstanceOf(LockLostException.class);
    assertThat(lock.isHeldByCurrentThread()).isFalse();
  }

  @Test
  void expiredHold_failsEveryUnlock() {
    lock.lock();
    lock.lock();
    time.pause(VALIDITY);
    assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
  }

  @Test
  void expiredReadHold_failsItsUnlock() {
    read.lock();
    time.pause(VALIDITY);
    assertThatThrownBy(read::unlock).isInstanceOf(LockLostException.class);
  }

  @Test
  void holdThatStaysUnconfirmedAfterASuspend_isGivenUp() {
    lock.lock();
    time.suspend(ofMinutes(1));
    store.answerAll("commandTimeout", () -> Duration.ZERO);
    assertThat(lock.isHeldByCurrentThread()).isFalse();
    assertThat(holders()).isEmpty();
  }

  @Test
  void reader_cannotEnterTheWriteLock() {
    read.lock();
    assertThat(lock.tryLock()).isFalse();
  }

  @Test
  void downgrade_admitsReadersButNoWriter() {
    lock.lock();
    assertThat(((StoreLease) lock.currentLease().orElseThrow()).isExclusive()).isTrue();
    read.lock();
    lock.unlock();
    assertThat(((StoreLease) read.currentLease().orElseThrow()).isExclusive()).isFalse();
    assertThat(rival.lock("k").tryLock()).isFalse();
    assertThat(rival.readWriteLock("k").readLock().tryLock()).isTrue();
  }

  @Test
  void downgradedHold_isLostWithItsRecord() {
    lock.lock();
    read.lock();
    lock.unlock();
    store.events().onMissing(Set.of(store.lastRequest().id()));
    assertThat(read.isHeldByCurrentThread()).isFalse();
  }

  @Test
  void writersReadUnlock_keepsTheWriteLock() {
    lock.lock();
    read.lock();
    read.unlock();
    assertThat(rival.readWriteLock("k").readLock().tryLock()).isFalse();
  }
}
