package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.ClientStatus;
import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Nothing goes on renewing a lock that was released while an interrupt crossed its grant. */
@ExtendWith(ContractExtension.class)
final class RenewalContract {

  private static final Duration TTL = Duration.ofSeconds(1);

  private final ContractFixture fixture;
  private final FaultyNetwork network;
  private final LockClient client;
  private final DistributedLock lock;

  RenewalContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.network = fixture.network();
    this.client = fixture.client(network.uri(), options -> options.sessionTtl(TTL));
    this.lock = client.lock(fixture.name());
  }

  @Test
  void interruptsThatCrossGrants_leaveNoRecord() throws Exception {
    TestThread thread = fixture.thread();
    Random random = new Random(3);
    for (int round = 0; round < 300; round++) {
      CompletableFuture<Boolean> locking = thread.start(this::lockAndUnlock);
      LockSupport.parkNanos(random.nextInt(3_000_000));
      thread.interrupt();
      locking.get(10, TimeUnit.SECONDS);
    }
    // A cancelled request that is still in flight writes its record before it can be released.
    await("every record to be gone").until(() -> network.store().isIdle() && nothingIsLeft());
    long goneNanos = System.nanoTime();
    await("two times to live, or a record")
        .until(() -> !nothingIsLeft() || System.nanoTime() - goneNanos > 2 * TTL.toNanos());
    assertThat(fixture.store().leftovers()).as("comes back").isEmpty();
    DistributedLock others = fixture.client().lock(fixture.name());
    assertThat(others.tryLock()).isTrue();
    others.unlock();
  }

  /** Neither in the store nor in the client, which would renew it. */
  private boolean nothingIsLeft() {
    ClientStatus status = client.status();
    return fixture.store().leftovers().isEmpty()
        && status.held().isEmpty()
        && status.waiting().isEmpty();
  }

  private void lockAndUnlock() {
    try {
      lock.lockInterruptibly();
      lock.unlock();
    } catch (InterruptedException expected) {
      // Then nothing is held.
    } catch (LockLostException stall) {
      // The machine stood still for a second. What was lost must not come back either.
    }
  }
}
