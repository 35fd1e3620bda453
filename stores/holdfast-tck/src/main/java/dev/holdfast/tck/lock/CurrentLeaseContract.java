package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * {@code currentLease()}, which returns the lease that the calling thread acquired with {@code
 * lock} or {@code tryLock}.
 */
@ExtendWith(ContractExtension.class)
final class CurrentLeaseContract {

  private static final Duration LEASE_TIME = Duration.ofSeconds(2);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedLock lock;

  CurrentLeaseContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client(options -> options.sessionTtl(ContractFixture.DEFAULT_TTL));
    this.lock = client.lock(fixture.name());
  }

  @Test
  void lease_belongsToTheThread_untilItsLastUnlock() throws Exception {
    assertThat(lock.currentLease()).isEmpty();
    lock.lock();
    Lease lease = lock.currentLease().orElseThrow();
    lock.lock();
    assertThat(lock.currentLease().map(Lease::fencingToken)).contains(lease.fencingToken());
    assertThat(fixture.thread().call(lock::currentLease)).isEmpty();
    assertThatThrownBy(lease::close).hasMessageContaining("unlock()");
    assertThatThrownBy(lease.members().get(0)::close).hasMessageContaining("unlock()");
    lock.unlock();
    assertThat(lease.isHeld()).isTrue();
    lock.unlock();

    assertThat(lease.isHeld()).isFalse();
    assertThat(lock.currentLease()).isEmpty();
    lock.lock();
    assertThat(lock.currentLease().orElseThrow().fencingToken())
        .isGreaterThan(lease.fencingToken());
    lock.unlock();
  }

  @Test
  void expiredLease_notifies_andKeepsItsToken() {
    lock.lock(LEASE_TIME.toMillis(), TimeUnit.MILLISECONDS);
    Lease lease = lock.currentLease().orElseThrow();
    AtomicInteger losses = new AtomicInteger();
    lease.onLost(losses::incrementAndGet);

    await("the notification").until(() -> losses.get() == 1);
    assertThat(lock.currentLease().map(Lease::isHeld)).contains(false);
    assertThat(lock.currentLease().map(Lease::fencingToken)).contains(lease.fencingToken());
    assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
  }

  @Test
  void leaseTimeOfMinusOne_meansAutomaticRenewal_alsoForAMultiLock() throws Exception {
    DistributedLock second = client.lock(fixture.name() + "-b");
    DistributedLock third = client.lock(fixture.name() + "-c");
    DistributedLock multiLock = client.multiLock(lock, second, third);
    lock.lockInterruptibly(-1, TimeUnit.MILLISECONDS);
    assertThat(second.tryLock(20_000, -1, TimeUnit.MILLISECONDS)).isTrue();
    assertThat(multiLock.currentLease()).isEmpty();
    assertThat(multiLock.tryLock(20_000, -1, TimeUnit.MILLISECONDS)).isTrue();

    Lease lease = multiLock.currentLease().orElseThrow();
    assertThat(lease.members()).hasSize(3);
    assertThat(third.currentLease().map(Lease::fencingToken))
        .contains(lease.fencingToken(third.name()));
    AtomicReference<Duration> previous = new AtomicReference<>(lease.remaining());
    await("a renewal")
        .until(() -> {
          Duration remaining = lease.remaining();
          return remaining.compareTo(previous.getAndSet(remaining)) > 0;
        });
    List.of(multiLock, second, lock).forEach(DistributedLock::unlock);
  }
}
