package dev.holdfast.engine.safety;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.RequestId;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** S3 and L3: a multi-lock holds all of its members or none. */
class AllOrNothingTest extends SafetyFixture {

  private final DistributedLock both = client.multiLock(lock, client.lock("last"));

  @Test
  void lease_endsWithItsFirstMember() {
    Lease lease = acquire(client.multiLock(lock, client.lock("last").leaseTime(ofSeconds(5))));
    assertThat(lease.remaining()).isEqualTo(ofMillis(4950));
    AtomicInteger losses = new AtomicInteger();
    lease.onLost(losses::incrementAndGet);
    time.advance(ofSeconds(5));
    assertThat(lease.isHeld()).isFalse();
    assertThat(losses).hasValue(1);
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
    assertThat(space.resources()).isEmpty();
  }

  @Test
  void threadsHold_endsWithItsFirstMember() {
    both.lock();
    space.forget(LOCK);
    time.advance(ofSeconds(10));
    assertThat(both.isHeldByCurrentThread()).isFalse();
    assertThat(space.resources()).isEmpty();
  }

  @Test
  void memberLostWhileAnotherIsAwaited_isAcquiredAgain() {
    Lease blocker = acquire(rival.lock("last"));
    CompletableFuture<Lease> waiter = both.acquireAsync(WAIT);
    space.forget(LOCK);
    time.advance(ofSeconds(10));
    blocker.close();
    assertThat(resultOf(waiter).isHeld()).isTrue();
    assertThat(holders()).hasSize(1);
  }

  @Test
  void timeout_releasesTheAcquiredMembers() {
    acquire(rival.lock("last"));
    CompletableFuture<Lease> waiter = both.acquireAsync(ofSeconds(1));
    time.advance(ofSeconds(1));
    assertFailed(waiter, LockNotAcquiredException.class);
    assertThat(holders()).isEmpty();
  }

  @Test
  void unconfirmedRollback_isReported() {
    acquire(rival.lock("last"));
    store.failAll("release");
    CompletableFuture<Lease> waiter = both.acquireAsync(ofSeconds(1));
    time.advance(ofSeconds(5));
    assertFailed(waiter, StoreUnavailableException.class);
  }

  @Test
  void cancellation_releasesTheAcquiredMembers() {
    acquire(rival.lock("last"));
    both.acquireAsync(WAIT).cancel(false);
    assertThat(holders()).isEmpty();
  }

  @Test
  void batchWithoutAResponse_releasesEveryMember() {
    store.loseNextResponse("requestTogether");
    assertFailed(both.acquireAsync(Duration.ZERO), StoreUnavailableException.class);
    assertThat(space.resources()).isEmpty();
  }

  @Test
  void batchRetriedMemberByMember_releasesAGrantBehindABusyMember() {
    acquire(rival.lock("k"));
    store.answerAll("isSwitchingServers", () -> true);
    store.failNext("requestTogether");
    CompletableFuture<Lease> attempt = both.acquireAsync(Duration.ZERO);
    runRetries();
    assertFailed(attempt, LockNotAcquiredException.class);
    assertThat(space.resources()).containsExactly(LOCK);
  }

  @Test
  void failedAttempt_undoesItsReentry() {
    acquire(rival.lock("last"));
    lock.lock();
    assertThat(both.tryLock()).isFalse();
    assertThat(lock.getHoldCount()).isOne();
  }

  @Test
  void failedExtensionOfAReenteredMember_releasesTheOthers() {
    lock.lock(5, TimeUnit.SECONDS);
    store.refuseNext("extendLeaseTime");
    assertThatThrownBy(() -> both.lock(20, TimeUnit.SECONDS))
        .isInstanceOf(StoreRefusedException.class);
    assertThat(space.resources()).containsExactly(LOCK);
  }

  @Test
  void reenteredMemberLostWhileAnotherIsAwaited_failsTheAcquisition() {
    lock.lock();
    RequestId held = store.lastRequest().id();
    store.beforeNextResponse("request", () -> store.events().onMissing(Set.of(held)));
    assertThatThrownBy(both::lock).isInstanceOf(LockLostException.class);
    assertThat(space.resources()).isEmpty();
  }
}
