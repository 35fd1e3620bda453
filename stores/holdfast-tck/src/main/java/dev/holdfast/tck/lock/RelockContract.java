package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.NotHeldException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A thread whose lock was lost can acquire it again, even without unlocking first. The thread must
 * first have observed the loss, for example through {@code isHeldByCurrentThread()} or a {@code
 * LockLostException}.
 */
@ExtendWith(ContractExtension.class)
final class RelockContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final FaultyNetwork network;
  private final LockClient client;
  private final DistributedLock lock;

  RelockContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.network = fixture.network();
    this.client =
        fixture.client(network.uri(), options -> options.sessionTtl(ContractFixture.DEFAULT_TTL));
    this.lock = client.lock(fixture.name());
  }

  private void loseLeasesInStore() {
    network.store().loseData(/* fraction= */ 1);
    await("the loss").until(() -> client.status().held().isEmpty());
  }

  private static void assertUsable(DistributedLock lock) throws InterruptedException {
    for (int i = 0; i < 2; i++) {
      assertThat(lock.tryLock(LONG_WAIT)).isTrue();
      assertThat(lock.isHeldByCurrentThread()).isTrue();
      assertThat(lock.getHoldCount()).isEqualTo(1);
      lock.unlock();
      assertThat(lock.getHoldCount()).isZero();
    }
  }

  @Test
  void observedLoss_allowsRelocking_andUnlocksOfTheLostLeaseStillThrow() throws Exception {
    lock.lock();
    lock.lock();
    loseLeasesInStore();
    assertThat(lock.isHeldByCurrentThread()).isFalse();

    assertUsable(lock);
    assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(NotHeldException.class);
  }

  @Test
  void unobservedLoss_failsOnlyTheFirstRelock() throws Exception {
    DistributedLock multiLock = client.multiLock(lock, client.lock(fixture.name() + "-b"));
    for (DistributedLock target : List.of(lock, multiLock)) {
      target.lock();
      loseLeasesInStore();
      assertThatThrownBy(target::lock).isInstanceOf(LockLostException.class);
      assertUsable(target);
      assertThatThrownBy(target::unlock).isInstanceOf(LockLostException.class);
      assertThatThrownBy(target::unlock).isInstanceOf(NotHeldException.class);
    }
  }

  @Test
  void elapsedLeaseTime_allowsLocking() throws Exception {
    for (int i = 0; i < 2; i++) {
      assertThat(lock.tryLock(LONG_WAIT, Duration.ofMillis(100))).isTrue();
      await("the lease time to pass").until(() -> client.status().held().isEmpty());
    }
    assertUsable(lock);
  }

  @Test
  @Needs(Capability.UNITS)
  void lossObservedOnTheReadLock_allowsRelockingForReadAndWrite() throws Exception {
    DistributedLock readLock = client.readWriteLock(fixture.name()).readLock();
    lock.lock();
    readLock.lock();
    loseLeasesInStore();
    assertThat(readLock.isHeldByCurrentThread()).isFalse();

    assertUsable(lock);
    assertUsable(readLock);
  }

  @Test
  void observedMultiLockLoss_releasesItsOtherLocks_exceptThoseOwnedBeforehand() throws Exception {
    LockClient healthyClient = fixture.client();
    DistributedLock healthyMember = healthyClient.lock(fixture.name() + "-survivor");
    DistributedLock alreadyOwnedMember = healthyClient.lock(fixture.name() + "-outer");
    DistributedLock all = client.multiLock(lock, healthyMember, alreadyOwnedMember);
    alreadyOwnedMember.lock();
    all.lock();
    loseLeasesInStore();

    assertThat(all.isHeldByCurrentThread()).isFalse();
    assertThat(healthyMember.getHoldCount()).isZero();
    client.lock(healthyMember.name()).acquire(LONG_WAIT).close();
    assertUsable(all);
    assertThatThrownBy(all::unlock).isInstanceOf(LockLostException.class);
    assertThat(alreadyOwnedMember.getHoldCount()).isEqualTo(1);
    alreadyOwnedMember.unlock();
  }
}
