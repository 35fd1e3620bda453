package dev.holdfast.tck.cases;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Permits;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Whoever waits is served when permits are added. */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE, Capability.HANDOFF_MESSAGE})
final class AddedPermitsContract {

  /** Before anybody asks again, which takes about a third of the TTL. */
  private static final Duration SOON = Duration.ofSeconds(10);

  private static final Duration LONG_TTL = Duration.ofMinutes(1);

  private final ContractFixture fixture;

  AddedPermitsContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  private DistributedSemaphore semaphore() {
    return fixture.client(options -> options.sessionTtl(LONG_TTL)).semaphore(fixture.name());
  }

  @Test
  void addedPermit_servesTheWaiter() throws Exception {
    DistributedSemaphore semaphore = semaphore();
    semaphore.trySetPermits(1);
    Permits taken = semaphore.acquire();
    TestThread waiter = fixture.thread();
    DistributedSemaphore other = semaphore();
    CompletableFuture<Permits> waiting =
        waiter.submit(() -> other.acquire(1, Duration.ofSeconds(20)));
    await("the waiter").until(() -> semaphore.inspect().queue().size() == 1);
    semaphore.addPermits(1);
    Permits second = waiting.get(SOON.toMillis(), TimeUnit.MILLISECONDS);
    assertThat(second.isHeld()).isTrue();
    assertThat(taken.isHeld()).isTrue();
    second.close();
    taken.close();
    assertThat(semaphore.availablePermits()).isEqualTo(2);
  }
}
