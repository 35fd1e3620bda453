package dev.holdfast.tck.cases;

import static dev.holdfast.tck.arena.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.ClientStatus;
import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.tck.arena.Actor;
import dev.holdfast.tck.arena.Arena;
import dev.holdfast.tck.arena.ContractExtension;
import dev.holdfast.tck.fault.BadNetwork;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Nothing goes on renewing a lock that was released while an interrupt crossed its grant. */
@ExtendWith(ContractExtension.class)
final class C003_noRenewalAfterReleaseTest {

  private static final Duration TTL = Duration.ofSeconds(1);

  private final Arena arena;
  private final BadNetwork network;
  private final LockClient client;
  private final DistributedLock lock;

  C003_noRenewalAfterReleaseTest(Arena arena) {
    this.arena = arena;
    this.network = arena.network();
    this.client = arena.client(network.uri(), options -> options.sessionTtl(TTL));
    this.lock = client.lock(arena.name());
  }

  @Test
  void interruptsThatCrossGrants_leaveNoRecord() throws Exception {
    Actor actor = arena.actor();
    Random random = new Random(3);
    for (int round = 0; round < 300; round++) {
      CompletableFuture<Boolean> locking = actor.starts(this::lockAndUnlock);
      LockSupport.parkNanos(random.nextInt(3_000_000));
      actor.interrupt();
      locking.get(10, TimeUnit.SECONDS);
    }
    // A cancelled request that is still in flight writes its record before it can be released.
    await("every record to be gone").until(() -> network.store().isQuiet() && nothingIsLeft());
    long goneNanos = System.nanoTime();
    await("two times to live, or a record")
        .until(() -> !nothingIsLeft() || System.nanoTime() - goneNanos > 2 * TTL.toNanos());
    assertThat(arena.store().leftovers()).as("comes back").isEmpty();
    DistributedLock others = arena.client().lock(arena.name());
    assertThat(others.tryLock()).isTrue();
    others.unlock();
  }

  /** Neither in the store nor in the client, which would renew it. */
  private boolean nothingIsLeft() {
    ClientStatus status = client.status();
    return arena.store().leftovers().isEmpty()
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
