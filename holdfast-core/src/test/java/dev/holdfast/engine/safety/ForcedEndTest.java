package dev.holdfast.engine.safety;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.ClientClosedException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LossReason;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** S1 and S3 when a shutdown or a revocation ends a lease whose holder may still be working. */
class ForcedEndTest extends SafetyFixture {

  @Test
  void shutdown_leavesALeaseInUseToExpire() {
    Lease lease = acquire(lock);
    client.shutdown(Duration.ZERO);
    assertThat(lease.isHeld()).isFalse();
    assertThat(rival.lock("k").tryLock()).isFalse();
    time.advance(ofSeconds(30));
    assertThat(rival.lock("k").tryLock()).isTrue();
  }

  @Test
  void shutdown_doesNotReleaseTheLockOfALiveThread() {
    lock.lock();
    client.shutdown(Duration.ZERO);
    assertThat(holders()).hasSize(1);
  }

  @Test
  void close_endsItsThreadsLocks_waitersAndTheSession() {
    assertThat(lock.tryLock()).isTrue();
    Lease lease = lock.currentLease().orElseThrow();
    Lease busy = acquire(rival.lock("busy"));
    CompletableFuture<Lease> waiter = client.lock("busy").acquireAsync(WAIT);
    client.close();
    assertThat(lease.isHeld()).isFalse();
    assertFailed(waiter, ClientClosedException.class);
    assertThat(busy.isHeld()).isTrue();
    assertThat(space.sessions()).as("only the rival's").hasSize(1);
  }

  @Test
  void revocation_releasesOnlyAfterTheLossCallback() throws InterruptedException {
    Lease lease = acquire(lock);
    AtomicInteger holdersDuringCallback = new AtomicInteger();
    lease.onLost(() -> holdersDuringCallback.set(holders().size()));
    rival.revoke("k", lease.fencingToken(), RevokeMode.LEASE, Duration.ZERO);
    assertThat(lease.isHeld()).isFalse();
    assertThat(holdersDuringCallback).hasValue(1);
    assertThat(holders()).isEmpty();
  }

  @Test
  void revocation_awaitsALossCallbackThatHasNotRunYet() throws InterruptedException {
    LockClient deferring = connectWithDeferredCallbacks();
    Lease lease = deferring.lock("k").acquire();
    lease.onLost(() -> {});
    rival.revoke("k", lease.fencingToken(), RevokeMode.LEASE, Duration.ZERO);
    assertThat(holders()).hasSize(1);
    time.advance(Duration.ZERO);
    assertThat(holders()).isEmpty();
  }

  @Test
  void revocationThatTheHolderMisses_doesNotFreeTheLock() throws InterruptedException {
    Lease lease = acquire(lock);
    store.dropNotifications();
    assertThat(rival.revoke("k", lease.fencingToken(), RevokeMode.HOLDER, Duration.ZERO))
        .isEqualTo(RevokeOutcome.PENDING);
    assertThat(holders()).hasSize(1);
  }

  @Test
  void revocationOfAnEarlierLease_sparesItsLocalSuccessor() throws InterruptedException {
    Lease first = acquire(lock);
    CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
    first.close();
    rival.revoke("k", first.fencingToken(), RevokeMode.LEASE, Duration.ZERO);
    assertThat(resultOf(next).isHeld()).isTrue();
  }

  @Test
  void forcedRevocation_endsTheLease() throws InterruptedException {
    Lease lease = acquire(lock);
    rival.revoke("k", lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    assertThat(lease.lossReason()).contains(LossReason.REVOKED_BY_FORCE);
  }
}
