package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.ClientStatus;
import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import dev.holdfast.tck.fixture.Waits;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Renewal keeps a lease alive while it is held, and stops when it is released. */
@ExtendWith(ContractExtension.class)
final class RenewalContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);
  private static final Duration MIN_TTL = Duration.ofMillis(500);

  private final ContractFixture fixture;
  private final DistributedLock otherClientLock;

  RenewalContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.otherClientLock = fixture.client().lock(fixture.name());
  }

  @Test
  void lease_isRenewedBeyondTheTtl_evenAfterManyHandoffsBetweenThreads() throws Exception {
    Duration ttl = Duration.ofSeconds(4);
    DistributedLock lock = fixture.client(options -> options.sessionTtl(ttl)).lock(fixture.name());
    CompletableFuture<Boolean> first = fixture.thread().start(() -> lockRepeatedly(lock));
    CompletableFuture<Boolean> second = fixture.thread().start(() -> lockRepeatedly(lock));
    first.get(20, TimeUnit.SECONDS);
    second.get(20, TimeUnit.SECONDS);

    try (Lease lease = lock.acquire(LONG_WAIT)) {
      long endNanos = System.nanoTime() + ttl.plusSeconds(2).toNanos();
      await("more than the TTL to pass")
          .atMost(LONG_WAIT)
          .until(() -> {
            assertThat(lease.isHeld()).isTrue();
            assertThat(otherClientLock.remaining()).isPositive();
            return System.nanoTime() - endNanos > 0;
          });
      assertThat(otherClientLock.tryLock()).isFalse();
    }
  }

  private static void lockRepeatedly(DistributedLock lock) throws InterruptedException {
    for (int i = 0; i < 500; i++) {
      if (lock.tryLock(LONG_WAIT)) {
        lock.unlock();
      }
    }
  }

  /**
   * With this short TTL, a renewal can come too late on a busy machine. The test therefore accepts
   * a loss, provided that it does not occur before the lease's deadline. {@code SessionRenewerTest}
   * checks the timing of renewals.
   */
  @Test
  void leaseWithTheMinimumTtl_isNeverLostBeforeItsDeadline() throws Exception {
    LockClient client = fixture.client(options -> options.sessionTtl(MIN_TTL));
    Lease lease = client.lock(fixture.name()).acquire(Waits.TIMEOUT);
    long endNanos = System.nanoTime() + MIN_TTL.multipliedBy(3).toNanos();
    AtomicLong deadlineNanos = new AtomicLong(System.nanoTime());
    await("three TTLs to pass, or the lease to be lost")
        .until(() -> {
          long now = System.nanoTime();
          deadlineNanos.accumulateAndGet(now + lease.remaining().toNanos(), Math::max);
          return !lease.isHeld() || now - endNanos > 0;
        });
    boolean acquired = otherClientLock.tryLock();
    if (lease.isHeld()) {
      assertThat(acquired).isFalse();
      // Release asynchronously, because the lease may expire before the response arrives.
      var _ = lease.closeAfter(Duration.ZERO);
    } else {
      assertThat(Duration.ofNanos(deadlineNanos.get() - System.nanoTime()))
          .as("time left when the lease was lost")
          .isLessThan(MIN_TTL.dividedBy(10));
    }
    if (acquired) {
      otherClientLock.unlock();
    }
  }

  @Test
  void grantsRacingWithInterrupts_leakNoLease() throws Exception {
    Duration ttl = Duration.ofSeconds(1);
    FaultyNetwork network = fixture.network();
    LockClient client = fixture.client(network.uri(), options -> options.sessionTtl(ttl));
    DistributedLock lock = client.lock(fixture.name());
    TestThread thread = fixture.thread();
    Random random = new Random(3);
    for (int round = 0; round < 300; round++) {
      CompletableFuture<Boolean> locking = thread.start(() -> lockAndUnlock(lock));
      LockSupport.parkNanos(random.nextInt(3_000_000));
      thread.interrupt();
      locking.get(10, TimeUnit.SECONDS);
    }

    // Wait until no call is in flight: a cancelled request may still reach the store and write data
    // before it is released.
    await("the store and the client to be empty")
        .until(() -> network.store().isIdle() && nothingIsLeft(client));
    long endNanos = System.nanoTime() + 2 * ttl.toNanos();
    await("two TTLs to pass, or leaked data to appear")
        .until(() -> !nothingIsLeft(client) || System.nanoTime() - endNanos > 0);

    assertThat(fixture.store().leftovers()).as("records that reappeared").isEmpty();
    otherClientLock.acquire(Duration.ZERO).close();
  }

  /** Checks the client as well as the store, because the client would renew a leaked lease. */
  private boolean nothingIsLeft(LockClient client) {
    ClientStatus status = client.status();
    return fixture.store().leftovers().isEmpty()
        && status.held().isEmpty()
        && status.waiting().isEmpty();
  }

  private static void lockAndUnlock(DistributedLock lock) {
    try {
      lock.lockInterruptibly();
      lock.unlock();
    } catch (InterruptedException | LockLostException | ReleaseUnknownException expected) {
      // A stalled machine can lose the lease or time out its release. The test checks that no data
      // remains in the store even then.
    }
  }
}
