package dev.holdfast.tck.fault;

import static dev.holdfast.tck.fixture.Waits.await;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.NotHeldException;
import dev.holdfast.StoreUnavailableException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When the engine extends a lease time, and what it does if that fails. */
@SuppressWarnings("LockNotBeforeTry") // Most holds end with their lease time.
class ReentryTest {

  private final String uri = "memory://" + UUID.randomUUID();
  private final Faults faults = Faults.scriptedOnly();
  private final FaultyNetwork network = FaultyNetwork.to(uri, faults);
  private final LockClient client = LockClient.connect(network.uri());
  private final LockClient other = LockClient.connect(uri);
  private final DistributedLock lock = client.lock("a");
  private final DistributedLock both = client.multiLock(List.of(lock, client.lock("b")));

  @AfterEach
  void close() {
    faults.clear();
    client.close();
    other.close();
    network.close();
  }

  @Test
  void onlyALongerTimeAsAnArgument_callsTheStore() throws Exception {
    lock.lock(5, MINUTES);
    lock.lock();
    lock.lock(0, SECONDS);
    lock.lock(-1, SECONDS);
    lock.lock(1, SECONDS);
    lock.leaseTime(Duration.ofHours(1)).lock();
    both.leaseTime(Duration.ofHours(1)).lock();
    assertThat(faults.count(CallType.EXTEND_LEASE_TIME)).isZero();
    lock.lock(6, MINUTES);
    lock.lockInterruptibly(7, MINUTES);
    assertThat(lock.tryLock(0, 8, MINUTES)).isTrue();
    assertThat(lock.tryLock(Duration.ZERO, Duration.ofMinutes(9))).isTrue();
    client.readWriteLock("a").readLock().lock(10, MINUTES);
    both.lock(11, MINUTES);
    assertThat(faults.count(CallType.EXTEND_LEASE_TIME)).isEqualTo(6);
  }

  @Test
  void cachedGrant_isRenewed_andSoNeedsNoExtension() throws Exception {
    DistributedLock cached = lock.cached(Duration.ofMinutes(1));
    cached.acquire().close();
    cached.lock();
    cached.lock(1, MILLISECONDS);
    assertThat(other.lock("a").tryLock(100, MILLISECONDS)).isFalse();
    assertThat(faults.count(CallType.EXTEND_LEASE_TIME)).isZero();
  }

  @Test
  void lostResponse_isRetried() {
    lock.lock(5, MINUTES);
    faults.injectNext(CallType.EXTEND_LEASE_TIME, DeliveryFault.RESPONSE_LOST);
    lock.lock(10, MINUTES);
    assertThat(faults.count(CallType.EXTEND_LEASE_TIME)).isGreaterThan(1);
    assertThat(lock.getHoldCount()).isEqualTo(2);
  }

  @Test
  void repetitionAfterAFailover_doesNotMoveTheDeadline() {
    try (FaultyNetwork own = FaultyNetwork.to(uri, faults);
        LockClient holder =
            LockClient.builder(own.uri()).sessionTtl(Duration.ofMinutes(5)).connect()) {
      DistributedLock extended = holder.lock("a");
      extended.lock(1, MINUTES);
      extended.lock(2, MINUTES);
      Lease lease = extended.currentLease().orElseThrow();
      Duration before = lease.remaining();
      long startNanos = System.nanoTime();

      faults.injectNext(CallType.EXTEND_LEASE_TIME, DeliveryFault.RESPONSE_LOST);
      own.store().loseData(0);
      await("the retry").until(() -> faults.count(CallType.EXTEND_LEASE_TIME) == 3);
      // Responses on one connection stay in order, so the repetition has now been confirmed.
      holder.lock("b").lock();

      long elapsedNanos = System.nanoTime() - startNanos;
      assertThat(lease.remaining())
          .isPositive()
          .isLessThanOrEqualTo(before.minusNanos(elapsedNanos));
    }
  }

  @Test
  @Tag("slow")
  void unconfirmedExtension_isRolledBack() throws Exception {
    lock.lock(5, MINUTES);
    faults.dropCalls(call -> call == CallType.EXTEND_LEASE_TIME);
    assertThatThrownBy(() -> both.atLeast(Duration.ofMinutes(5)).lock(10, MINUTES))
        .isInstanceOf(StoreUnavailableException.class);
    other.lock("b").acquire().close();
    assertThatThrownBy(() -> lock.lock(10, MINUTES)).isInstanceOf(StoreUnavailableException.class);
    assertThat(lock.getHoldCount()).isOne();
    lock.unlock();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void responseAfterTheEarlierEnd_doesNotReviveTheLease(boolean multi) {
    lock.lock(500, MILLISECONDS);
    Lease first = lock.currentLease().orElseThrow();
    faults.injectNext(
        CallType.EXTEND_LEASE_TIME, DeliveryFault.delayResponse(Duration.ofMillis(600)));
    (multi ? both : lock).lock(5, MINUTES);
    assertThat(first.isHeld()).isFalse();
    assertThat(lock.currentLease().orElseThrow().fencingToken())
        .isGreaterThan(first.fencingToken());
    assertThat(other.lock("a").tryLock()).isFalse();
    assertThat(both.forceUnlock()).isTrue();
    assertThatThrownBy(lock::unlock).isInstanceOf(NotHeldException.class);
    assertThat(both.isLocked()).isFalse();
  }

  @Test
  void lossThatTheExtensionFinds_isReportedOnce() {
    lock.lock(5, MINUTES);
    faults.loseOrDuplicateNotifications(1, 0);
    assertThat(other.lock("a").forceUnlock()).isTrue();
    assertThatThrownBy(() -> lock.lock(5, MINUTES)).isInstanceOf(LockLostException.class);
    faults.clear();
    lock.lock(5, MINUTES);
    lock.unlock();
  }
}
