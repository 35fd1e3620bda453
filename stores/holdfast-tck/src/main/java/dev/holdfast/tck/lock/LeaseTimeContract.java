package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Leases with a fixed lease time, which expire after that time even though the client keeps
 * renewing its session.
 */
@ExtendWith(ContractExtension.class)
final class LeaseTimeContract {

  private static final Duration LEASE_TIME = Duration.ofSeconds(1);
  private static final Duration MIN_ELAPSED = Duration.ofMillis(950);
  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedLock lock;
  private final DistributedLock otherClientLock;

  LeaseTimeContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.lock = client.lock(fixture.name());
    this.otherClientLock = fixture.client().lock(fixture.name());
  }

  @Test
  void withLeaseTime_theLeaseExpires_althoughTheSessionLives() throws Exception {
    long startNanos = System.nanoTime();
    assertThat(lock.tryLock(LONG_WAIT, LEASE_TIME)).isTrue();
    assertThat(lock.remaining()).isLessThanOrEqualTo(LEASE_TIME);
    assertThat(otherClientLock.tryLock(LONG_WAIT)).isTrue();
    // The client may end the lease up to one percent early, to allow for clock drift.
    assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(MIN_ELAPSED);
    assertThat(lock.isHeldByCurrentThread()).isFalse();
    assertThatThrownBy(lock::unlock)
        .isInstanceOfSatisfying(
            LockLostException.class, lost -> assertThat(lost.reason()).isEqualTo(LossReason.TAKEN));
    assertThat(otherClientLock.isHeldByCurrentThread()).isTrue();
    otherClientLock.unlock();
    lock.lock();
    lock.unlock();
  }

  @Test
  void expiredLeaseTime_isReportedOnceAsALoss() throws Exception {
    AtomicInteger notifications = new AtomicInteger();
    Lease lease = lock.leaseTime(LEASE_TIME).acquire(LONG_WAIT);
    lease.onLost(notifications::incrementAndGet);
    await("the loss notification").until(() -> notifications.get() == 1);
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.lossReason()).contains(LossReason.EXPIRED);
    assertThatThrownBy(lease::close)
        .isInstanceOfSatisfying(
            LockLostException.class,
            lost -> assertThat(lost.reason()).isEqualTo(LossReason.EXPIRED));
    lease.close();
    AtomicInteger lateListenerCalls = new AtomicInteger();
    lease.onLost(lateListenerCalls::incrementAndGet);
    await("a late listener").until(() -> lateListenerCalls.get() == 1);
    assertThat(notifications).hasValue(1);
  }

  @Test
  @Needs(Capability.QUEUE)
  void leaseTime_ofARequestThatWaited_countsFromTheGrant() throws Exception {
    otherClientLock.lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.submit(() -> lock.tryLock(LONG_WAIT, LEASE_TIME));
    fixture.awaitQueue(1);
    long startNanos = System.nanoTime();
    await("more than the lease time to pass")
        .until(() -> System.nanoTime() - startNanos > LEASE_TIME.multipliedBy(2).toNanos());
    otherClientLock.unlock();
    assertThat(acquired.get(5, TimeUnit.SECONDS)).isTrue();
    assertThat(otherClientLock.tryLock(LONG_WAIT)).isTrue();
    assertThatThrownBy(() -> waiter.run(lock::unlock)).isInstanceOf(LockLostException.class);
    otherClientLock.unlock();
  }

  @Test
  void leaseTime_onReentry_doesNotLimitARenewedLease() throws Exception {
    lock.lock();
    assertThat(lock.tryLock(Duration.ZERO, Duration.ofMillis(1))).isTrue();
    assertThat(lock.remaining()).isGreaterThan(Duration.ofMillis(500));
    lock.unlock();
    assertThat(lock.isHeldByCurrentThread()).isTrue();
    lock.unlock();
  }

  @Test
  void requireRemaining_tooLittleLeft_throwsLockLostException() throws Exception {
    try (Lease lease = lock.leaseTime(LONG_WAIT).acquire(LONG_WAIT)) {
      lease.requireRemaining(Duration.ofMillis(10));
      assertThatThrownBy(() -> lease.requireRemaining(Duration.ofMinutes(1)))
          .isInstanceOf(LockLostException.class)
          .hasMessageContaining(fixture.name());
      assertThatThrownBy(() -> lease.requireRemaining(Duration.ofMillis(-1)))
          .isInstanceOf(IllegalArgumentException.class);
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void leaseTimeLongerThanTheTtl_stillDependsOnTheSession() throws Exception {
    try (Lease lease = lock.leaseTime(Duration.ofDays(40_000)).acquire(LONG_WAIT)) {
      assertThat(lease.isHeld()).isTrue();
      assertThat(lease.remaining()).isLessThanOrEqualTo(client.sessionTtl());
    }
  }

  /** Checks only lower bounds, which a slow machine cannot violate. */
  @ParameterizedTest
  @ValueSource(longs = {500, 1_500})
  void fractionalLeaseTime_isNotRoundedDown(long millis) throws Exception {
    // Allow a margin, because the client may end the lease up to one percent early to allow for
    // clock drift.
    Duration minimum = Duration.ofMillis(millis - 50);
    long startNanos = System.nanoTime();
    assertThat(lock.tryLock(Duration.ofSeconds(5), Duration.ofMillis(millis))).isTrue();
    await("the end of the lease")
        .until(() -> {
          boolean free = otherClientLock.tryLock();
          if (free || !lock.isHeldByCurrentThread()) {
            assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(minimum);
          }
          return free;
        });
    otherClientLock.unlock();
    assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
  }
}
