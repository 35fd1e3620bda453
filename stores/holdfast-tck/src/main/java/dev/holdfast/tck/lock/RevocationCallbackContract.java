package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * After a revocation, the lock is released only when the holder's {@code onLost} callbacks have
 * finished, so that the holder can stop its work first. The lock is released earlier if the lease
 * is closed, the revocation is forced, or half the session TTL has passed.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.OPERATOR)
final class RevocationCallbackContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(10);
  private static final Duration TTL = Duration.ofMinutes(1);

  private final ContractFixture fixture;
  private final LockClient operator;
  private final CountDownLatch callbackStarted = new CountDownLatch(1);
  private final CountDownLatch callbackMayFinish = new CountDownLatch(1);

  RevocationCallbackContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.operator = fixture.client();
  }

  @AfterEach
  void unblockCallback() {
    callbackMayFinish.countDown();
  }

  /** Acquires a lease whose loss callback blocks until the test unblocks it. */
  private Lease acquireWithBlockingLossCallback(Duration ttl) throws InterruptedException {
    return acquireWithBlockingLossCallback(fixture.client(options -> options.sessionTtl(ttl)));
  }

  private Lease acquireWithBlockingLossCallback(LockClient client) throws InterruptedException {
    Lease lease = client.lock(fixture.name()).acquire(LONG_WAIT);
    lease.onLost(() -> {
      callbackStarted.countDown();
      blockCallback();
    });
    return lease;
  }

  private void blockCallback() {
    try {
      callbackMayFinish.await();
    } catch (InterruptedException e) {
      throw new AssertionError("A callback must not be interrupted", e);
    }
  }

  private RevokeOutcome revoke(Lease lease, Duration wait) throws InterruptedException {
    return operator.revoke(fixture.name(), lease.fencingToken(), RevokeMode.LEASE, wait);
  }

  private void revokeAndAwaitCallback(Lease lease) throws InterruptedException {
    assertThat(revoke(lease, Duration.ZERO)).isEqualTo(RevokeOutcome.PENDING);
    assertThat(callbackStarted.await(10, TimeUnit.SECONDS)).isTrue();
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.lossReason()).contains(LossReason.REVOKED);
  }

  @Test
  void lossCallbacks_finishBeforeTheLockIsReleased() throws Exception {
    Lease lease = acquireWithBlockingLossCallback(TTL);
    CompletableFuture<Lease> waiting =
        fixture.track(fixture.client().lock(fixture.name()).acquireAsync(LONG_WAIT));
    fixture.awaitQueue(1);
    revokeAndAwaitCallback(lease);
    // Repeating the revocation does not speed up the release.
    assertThat(revoke(lease, Duration.ofMillis(50))).isEqualTo(RevokeOutcome.PENDING);
    assertThat(waiting).isNotDone();
    callbackMayFinish.countDown();
    waiting.get(10, TimeUnit.SECONDS).close();
  }

  @Test
  void hangingLossCallback_delaysTheRelease_byAtMostHalfTheTtl() throws Exception {
    Lease lease = acquireWithBlockingLossCallback(ContractFixture.SHORT_TTL);
    assertThat(revoke(lease, LONG_WAIT)).isEqualTo(RevokeOutcome.RELEASED);
    assertThat(callbackMayFinish.getCount()).isEqualTo(1);
  }

  @Test
  void close_releasesWithoutWaitingForLossCallbacks() throws Exception {
    Lease lease = acquireWithBlockingLossCallback(TTL);
    revokeAndAwaitCallback(lease);
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
    await("the release").until(() -> !operator.lock(fixture.name()).isLocked());
  }

  @Test
  void force_releasesWithoutWaitingForLossCallbacks() throws Exception {
    Lease lease = acquireWithBlockingLossCallback(TTL);
    revokeAndAwaitCallback(lease);
    assertThat(operator.revoke(fixture.name(), lease.fencingToken(), RevokeMode.FORCE, LONG_WAIT))
        .isEqualTo(RevokeOutcome.RELEASED);
    assertThat(operator.lock(fixture.name()).isLocked()).isFalse();
  }

  @Test
  void waiterOfTheSameClient_acquiresAfterTheLossCallbacks() throws Exception {
    LockClient client = fixture.client(options -> options.sessionTtl(TTL));
    Lease lease = acquireWithBlockingLossCallback(client);
    CompletableFuture<Lease> waiting =
        fixture.track(client.lock(fixture.name()).acquireAsync(LONG_WAIT));
    revokeAndAwaitCallback(lease);
    assertThat(waiting).isNotDone();
    callbackMayFinish.countDown();
    waiting.get(10, TimeUnit.SECONDS).close();
  }
}
