package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LossReason;
import dev.holdfast.NotHeldException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@link DistributedLock#forceUnlock()}. */
@ExtendWith(ContractExtension.class)
final class ForceUnlockContract {

  private static final Duration LONG = Duration.ofMinutes(1);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedLock lock;
  private final DistributedLock otherClientLock;

  ForceUnlockContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.lock = client.lock(fixture.name());
    this.otherClientLock = fixture.client().lock(fixture.name());
  }

  @Test
  void ownHolds_areAllReleased_withTheirMinimum_andWithoutALoss() throws Exception {
    assertThat(lock.forceUnlock()).isFalse();
    lock.atLeast(Duration.ofMinutes(10)).lock();
    lock.lock();
    Lease lease = lock.currentLease().orElseThrow();
    assertThat(lock.forceUnlock()).isTrue();
    assertThat(lease.lossReason()).isEmpty();
    assertThatThrownBy(lock::unlock).isInstanceOf(NotHeldException.class);
    otherClientLock.acquire(LONG).close();
  }

  @Test
  void leaseOfTheSameClient_hasEndedOnReturn() throws Exception {
    Lease lease = lock.acquire(LONG);
    assertThat(lock.forceUnlock()).isTrue();
    assertThat(lease.lossReason()).contains(LossReason.REVOKED_BY_FORCE);
    otherClientLock.acquire(LONG).close();
  }

  @Test
  @Needs({Capability.OPERATOR, Capability.QUEUE})
  void anotherClient_isRevoked_despiteAnInterrupt_andTheWaiterKeepsTheLock() throws Exception {
    Lease lease = otherClientLock.acquire(LONG);
    CompletableFuture<Lease> waiter = fixture.track(lock.acquireAsync(LONG));
    fixture.awaitQueue(1);
    Thread.currentThread().interrupt();
    assertThat(lock.forceUnlock()).isTrue();
    assertThat(Thread.interrupted()).isTrue();
    await("the loss").until(() -> !lease.isHeld());
    waiter.get().close();
  }

  @Test
  @Needs({Capability.OPERATOR, Capability.UNITS})
  void readLock_revokesOnlyReaders_andWriteLockOnlyTheWriter() throws Exception {
    DistributedLock read = client.readWriteLock(fixture.name()).readLock();
    Lease local = read.acquire(LONG);
    Lease remote = fixture.client().readWriteLock(fixture.name()).readLock().acquire(LONG);
    assertThat(lock.forceUnlock()).isFalse();
    assertThat(read.forceUnlock()).isTrue();
    await("the losses").until(() -> !local.isHeld() && !remote.isHeld());
    try (Lease _ = otherClientLock.acquire(LONG)) {
      assertThat(read.forceUnlock()).isFalse();
    }
  }
}
