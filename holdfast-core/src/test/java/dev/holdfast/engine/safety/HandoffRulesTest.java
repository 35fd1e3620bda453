package dev.holdfast.engine.safety;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.spi.StoreLease;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When a holder passes its grant to a local waiter, and when both must go through the store. */
class HandoffRulesTest extends SafetyFixture {

  /** How long handoffs continue after another waiter has appeared. */
  private static final Duration CONTENDED_TIME = ofMillis(20);

  private static final int CONTENDED_HANDOFFS = 16;

  /** Releases the lease while another local caller waits, and returns that caller's acquisition. */
  private CompletableFuture<Lease> releaseTo(DistributedLock next, Lease holder) {
    CompletableFuture<Lease> waiter = next.acquireAsync(WAIT);
    holder.close();
    return waiter;
  }

  /** A lock of this client whose waiters have their own place in the store's queue. */
  private DistributedLock queuedInStore(String kind) {
    return kind.equals("reader") ? client.readWriteLock("k").readLock() : lock.fair();
  }

  @Test
  void plainWaiter_getsTheGrantOfAPlainHolder_withoutQueuingInTheStore() {
    Lease holder = acquire(lock);
    CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
    assertThat(queueInStore()).isEmpty();
    time.pause(CONTENDED_TIME);
    holder.close();
    assertThat(grantOf(resultOf(next))).isEqualTo(grantOf(holder));
  }

  @ParameterizedTest
  @EnumSource(names = {"FAIR", "LEASE_TIME", "MINIMUM_HOLD"})
  void waiterWithAnOptionThatTheStoreEnforces_getsItsOwnGrant(LockOption option) {
    Lease holder = acquire(lock);
    Lease next = resultOf(releaseTo(option.applyTo(lock), holder));
    assertThat(grantOf(next)).isGreaterThan(grantOf(holder));
  }

  @ParameterizedTest
  @EnumSource(names = {"FAIR", "LEASE_TIME", "MINIMUM_HOLD"})
  void holderWithAnOptionThatTheStoreEnforces_letsTheWaiterQueueInTheStore(LockOption option) {
    Lease holder = acquire(option.applyTo(lock));
    CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
    assertThat(queueInStore()).hasSize(1);
    holder.close();
    time.advance(ofSeconds(6));
    assertThat(grantOf(resultOf(next))).isGreaterThan(grantOf(holder));
  }

  @Test
  void minimumHoldSetLater_alsoAppliesToAWaiterThatExpectedAHandoff() {
    Lease holder = acquire(lock);
    CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
    assertThat(holder.holdAtLeast(ofSeconds(5))).isTrue();
    assertThat(queueInStore()).hasSize(1);
    holder.close();
    assertThat(next).isNotDone();
    time.advance(ofSeconds(6));
    assertThat(next).isCompleted();
  }

  @Test
  void grantThatBecomesKnownToAFence_letsTheWaiterQueueInTheStore() {
    Lease holder = acquire(lock);
    assertThat(lock.acquireAsync(WAIT)).isNotDone();
    assertThat(((StoreLease) holder).ownRequest()).isPresent();
    assertThat(queueInStore()).hasSize(1);
  }

  @Test
  void remoteWaiter_getsTheLockAfterSixteenHandoffs() {
    Lease holder = acquire(lock);
    CompletableFuture<Lease> remote = rival.lock("k").acquireAsync(WAIT);
    for (int i = 0; i < CONTENDED_HANDOFFS; i++) {
      holder = resultOf(releaseTo(lock, holder));
    }
    assertThat(releaseTo(lock, holder)).isNotDone();
    assertThat(remote).isCompleted();
  }

  @ParameterizedTest
  @ValueSource(strings = {"fair writer", "reader"})
  void localWaiterInTheStoresQueue_limitsHandoffs_withoutANotification(String kind) {
    Lease holder = acquire(lock);
    store.dropNotifications();
    assertThat(queuedInStore(kind).acquireAsync(WAIT)).isNotDone();
    time.pause(CONTENDED_TIME);
    assertThat(releaseTo(lock, holder)).isNotDone();
  }

  @ParameterizedTest
  @ValueSource(strings = {"fair writer", "reader"})
  void localWaiterThatQueuedBeforeTheGrantArrived_limitsHandoffsToo(String kind) {
    Runnable respond = store.delayNextResponse("request");
    CompletableFuture<Lease> holder = lock.acquireAsync(WAIT);
    store.dropNotifications();
    assertThat(queuedInStore(kind).acquireAsync(WAIT)).isNotDone();
    respond.run();
    time.pause(CONTENDED_TIME);
    assertThat(releaseTo(lock, resultOf(holder))).isNotDone();
  }

  @Test
  void disconnect_limitsHandoffs_becauseANotificationMayBeLost() {
    Lease holder = acquire(lock);
    store.events().onDetached();
    reconnectToAnotherServer();
    time.pause(CONTENDED_TIME);
    assertThat(grantOf(resultOf(releaseTo(lock, holder)))).isGreaterThan(grantOf(holder));
  }
}
