package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Revocation of a lease by an operator. The outcome {@code HANDED_ON} means that nothing was
 * revoked, because the lock had been handed off to another thread of the same client.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.OPERATOR)
final class RevocationContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(10);

  /**
   * A long TTL ensures a local handoff, in which a client passes a lock to its own next waiter
   * without a store call. If no other client waits, local handoffs continue for up to a third of
   * the session TTL.
   */
  private static final Duration LONG_TTL = Duration.ofMinutes(1);

  private final ContractFixture fixture;
  private final LockClient holderClient;
  private final LockClient operator;
  private final DistributedLock lock;

  RevocationContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.holderClient = fixture.client();
    this.operator = fixture.client();
    this.lock = holderClient.lock(fixture.name());
  }

  private RevokeOutcome revoke(long token, RevokeMode mode) throws InterruptedException {
    return operator.revoke(fixture.name(), token, mode, LONG_WAIT);
  }

  private DistributedLock lockWithLongHandoffWindow() {
    return fixture.client(options -> options.sessionTtl(LONG_TTL)).lock(fixture.name());
  }

  @Test
  void revokedLease_isReportedLost_andTheLockIsFree() throws Exception {
    Lease lease = lock.acquire(LONG_WAIT);
    AtomicInteger notifications = new AtomicInteger();
    lease.onLost(notifications::incrementAndGet);
    LockView.Holder inspectedHolder = operator.lock(fixture.name()).inspect().holders().get(0);
    assertThat(revoke(inspectedHolder.fencingToken(), RevokeMode.LEASE))
        .isEqualTo(RevokeOutcome.RELEASED);
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.lossReason()).contains(LossReason.REVOKED);
    await("the listener").untilAsserted(() -> assertThat(notifications).hasValue(1));
    assertThatThrownBy(lease::close)
        .isInstanceOfSatisfying(
            LockLostException.class,
            lost -> assertThat(lost.reason()).isEqualTo(LossReason.REVOKED))
        .hasMessageContaining("an operator revoked it");
    assertThat(lock.isLocked()).isFalse();
  }

  @Test
  void waiter_isServed_withAHigherToken() throws Exception {
    Lease lease = lock.acquire(LONG_WAIT);
    CompletableFuture<Lease> waiting =
        fixture.track(fixture.client().lock(fixture.name()).acquireAsync(LONG_WAIT));
    fixture.awaitQueue(1);
    assertThat(revoke(lease.fencingToken(), RevokeMode.LEASE)).isEqualTo(RevokeOutcome.RELEASED);
    try (Lease next = waiting.get(10, TimeUnit.SECONDS)) {
      assertThat(next.fencingToken()).isGreaterThan(lease.fencingToken());
      assertThat(lease.isHeld()).isFalse();
    }
  }

  @Test
  void revokedThreadOwnedLock_unlockThrowsLockLostException() throws Exception {
    TestThread owner = fixture.thread();
    owner.run(lock::lock);
    LockView.Holder inspectedHolder = lock.inspect().holders().get(0);
    assertThat(revoke(inspectedHolder.fencingToken(), RevokeMode.HOLDER))
        .isEqualTo(RevokeOutcome.RELEASED);
    assertThat(owner.call(lock::isHeldByCurrentThread)).isFalse();
    assertThatThrownBy(() -> owner.run(lock::unlock))
        .isInstanceOfSatisfying(
            LockLostException.class,
            lost -> assertThat(lost.reason()).isEqualTo(LossReason.REVOKED));
  }

  @Test
  void waiterOfTheSameClient_acquiresAfterTheRevocation() throws Exception {
    Lease lease = lock.acquire(LONG_WAIT);
    CompletableFuture<Lease> waiting = fixture.track(lock.acquireAsync(LONG_WAIT));
    assertThat(revoke(lease.fencingToken(), RevokeMode.LEASE)).isEqualTo(RevokeOutcome.RELEASED);
    try (Lease next = waiting.get(10, TimeUnit.SECONDS)) {
      assertThat(next.fencingToken()).isGreaterThan(lease.fencingToken());
      assertThat(next.isHeld()).isTrue();
    }
  }

  @Test
  @Needs(Capability.PLACES) // PLACES: each request has its own entry in the store's queue.
  void afterLocalHandoff_leaseModeRevokesNothing_andHolderModeRevokesTheSuccessor()
      throws Exception {
    DistributedLock lock = lockWithLongHandoffWindow();
    Lease first = lock.acquire(LONG_WAIT);
    CompletableFuture<Lease> waiting = fixture.track(lock.acquireAsync(LONG_WAIT));
    first.close();
    Lease second = waiting.get(10, TimeUnit.SECONDS);
    long token = first.fencingToken();
    assertThat(revoke(token, RevokeMode.LEASE)).isEqualTo(RevokeOutcome.HANDED_ON);
    assertThat(second.isHeld()).isTrue();
    assertThat(revoke(token, RevokeMode.HOLDER)).isEqualTo(RevokeOutcome.RELEASED);
    assertThat(second.lossReason()).contains(LossReason.REVOKED);
  }

  @Test
  void unknownToken_isNotHeld() throws Exception {
    Lease lease = lock.acquire(LONG_WAIT);
    long token = lease.fencingToken();
    // The low 10 bits of a token count local handoffs; the other bits identify the grant.
    long earlierGrantToken = token - (1 << 10);
    assertThat(revoke(earlierGrantToken, RevokeMode.LEASE)).isEqualTo(RevokeOutcome.NOT_HELD);
    assertThat(revoke(earlierGrantToken, RevokeMode.FORCE)).isEqualTo(RevokeOutcome.NOT_HELD);
    assertThat(lease.isHeld()).isTrue();
    lease.close();
    assertThat(revoke(token, RevokeMode.HOLDER)).isEqualTo(RevokeOutcome.NOT_HELD);
  }

  @Test
  void badArguments_throwIllegalArgumentException() {
    assertThatThrownBy(() -> revoke(0, RevokeMode.LEASE))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> operator.revoke("", 1, RevokeMode.LEASE, LONG_WAIT))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(
            () -> operator.revoke(fixture.name(), 1, RevokeMode.LEASE, Duration.ofSeconds(-1)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void interruptedOperator_throwsInterruptedException() throws Exception {
    TestThread thread = fixture.thread();
    assertThatThrownBy(() ->
            thread.run(() -> {
              Thread.currentThread().interrupt();
              revoke(1, RevokeMode.LEASE);
            }))
        .isInstanceOf(InterruptedException.class);
  }

  @Test
  void lostNotification_isRedeliveredWithTheNextRenewal() throws Exception {
    FaultyNetwork network = fixture.network();
    Lease lease = fixture.client(network).lock(fixture.name()).acquire(LONG_WAIT);
    network.faults().loseOrDuplicateNotifications(/* lossRate= */ 1, /* duplicationRate= */ 0);
    assertThat(
            operator.revoke(fixture.name(), lease.fencingToken(), RevokeMode.LEASE, Duration.ZERO))
        .isEqualTo(RevokeOutcome.PENDING);
    assertThat(lease.isHeld()).isTrue();
    network.faults().clear();
    await("the renewal").until(() -> !lease.isHeld());
    assertThat(lease.lossReason()).contains(LossReason.REVOKED);
    await("the release").until(() -> !lock.isLocked());
  }

  @Test
  void unreachableHolder_keepsTheLock_unlessForced() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient client =
        fixture.client(network.uri(), options -> options.sessionTtl(Duration.ofMinutes(1)));
    Lease lease = client.lock(fixture.name()).acquire(LONG_WAIT);
    long token = lease.fencingToken();
    network.store().disconnect();
    assertThat(operator.revoke(fixture.name(), token, RevokeMode.HOLDER, Duration.ofMillis(100)))
        .isEqualTo(RevokeOutcome.PENDING);
    assertThat(operator.lock(fixture.name()).tryLock()).isFalse();
    assertThat(revoke(token, RevokeMode.FORCE)).isEqualTo(RevokeOutcome.RELEASED);
    assertThat(lock.tryLock()).isTrue();
    network.store().reconnect();
    await("the holder to be notified").until(() -> !lease.isHeld());
    assertThat(lease.lossReason()).contains(LossReason.REVOKED_BY_FORCE);
    assertThat(lock.isHeldByCurrentThread()).isTrue();
    lock.unlock();
  }

  @Test
  void forceAfterAPendingRevocation_isSeenWhileTheLossCallbackRuns() throws Exception {
    LockClient client =
        fixture.client(
            fixture.network().uri(), options -> options.sessionTtl(Duration.ofMinutes(1)));
    Lease lease = client.lock(fixture.name()).acquire(LONG_WAIT);
    long token = lease.fencingToken();
    CompletableFuture<Void> callbackDone = new CompletableFuture<>();
    lease.onLost(callbackDone::join);
    assertThat(operator.revoke(fixture.name(), token, RevokeMode.LEASE, Duration.ofMillis(100)))
        .isEqualTo(RevokeOutcome.PENDING);
    await("the loss").until(() -> lease.lossReason().isPresent());
    assertThat(lease.lossReason()).contains(LossReason.REVOKED);
    assertThat(operator.lock(fixture.name()).tryLock()).isFalse();
    assertThat(revoke(token, RevokeMode.FORCE)).isEqualTo(RevokeOutcome.RELEASED);
    await("the holder to be notified")
        .until(() -> lease.lossReason().equals(Optional.of(LossReason.REVOKED_BY_FORCE)));
    callbackDone.complete(null);
  }

  @Test
  @Needs(Capability.PLACES)
  void afterLocalHandoff_forceRevokesTheSuccessor() throws Exception {
    DistributedLock lock = lockWithLongHandoffWindow();
    Lease first = lock.acquire(LONG_WAIT);
    CompletableFuture<Lease> waiting = fixture.track(lock.acquireAsync(LONG_WAIT));
    first.close();
    Lease second = waiting.get(10, TimeUnit.SECONDS);
    assertThat(revoke(first.fencingToken(), RevokeMode.FORCE)).isEqualTo(RevokeOutcome.RELEASED);
    await("the holder to be notified").until(() -> !second.isHeld());
    assertThat(second.lossReason()).contains(LossReason.REVOKED_BY_FORCE);
  }
}
