package dev.holdfast.tck.semaphore;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockFailure;
import dev.holdfast.Permits;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Interrupts and disconnects during an acquire neither leak permits nor exceed the capacity. */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class AbortedAcquireContract {

  private static final int PERMITS = 2;
  private static final int ROUNDS = 75;
  private static final Duration WAIT = Duration.ofSeconds(5);

  /**
   * How long each permit is held. It is long enough for holders to overlap, so the test notices if
   * the store grants too many permits.
   */
  private static final long WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final ContractFixture fixture;
  private final AtomicInteger holders = new AtomicInteger();
  private final AtomicInteger maxHolders = new AtomicInteger();
  private final AtomicInteger interrupted = new AtomicInteger();

  AbortedAcquireContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void interruptsAndDisconnects_preserveTheNumberOfPermits() throws Exception {
    FaultyNetwork network = fixture.network();
    DistributedSemaphore semaphore = fixture.client(network).semaphore(fixture.name());
    DistributedSemaphore direct = fixture.client().semaphore(fixture.name());
    direct.trySetPermits(PERMITS);
    List<TestThread> threads = new ArrayList<>();
    List<CompletableFuture<Boolean>> runs = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      TestThread thread = fixture.thread();
      threads.add(thread);
      runs.add(thread.start(() -> acquireRepeatedly(semaphore)));
    }
    Random random = new Random(100);
    AtomicInteger polls = new AtomicInteger();
    await("all rounds")
        .atMost(Duration.ofSeconds(60))
        .until(() -> {
          threads.get(random.nextInt(threads.size())).interrupt();
          if (polls.incrementAndGet() % 40 == 0) {
            network.store().disconnect(Duration.ofMillis(20));
          }
          return runs.stream().allMatch(CompletableFuture::isDone);
        });
    for (CompletableFuture<Boolean> run : runs) {
      run.get(1, TimeUnit.SECONDS);
    }
    await("all permits to be free").until(() -> direct.availablePermits() == PERMITS);
    assertThat(maxHolders.get()).isBetween(1, PERMITS);
    assertThat(interrupted.get()).isPositive();
  }

  private void acquireRepeatedly(DistributedSemaphore semaphore) {
    for (int round = 0; round < ROUNDS; round++) {
      try (Permits permit = semaphore.acquire(1, WAIT)) {
        maxHolders.accumulateAndGet(holders.incrementAndGet(), Math::max);
        assertThat(permit.count()).isEqualTo(1);
        LockSupport.parkNanos(WORK_NANOS);
        holders.decrementAndGet();
      } catch (InterruptedException stopped) {
        // Expected; the test checks that no permit leaked.
        interrupted.incrementAndGet();
      } catch (RuntimeException failure) {
        assertThat(failure).isInstanceOf(LockFailure.class);
      }
    }
  }
}
