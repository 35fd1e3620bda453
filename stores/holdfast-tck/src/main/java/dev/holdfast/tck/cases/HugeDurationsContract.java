package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Enormous waits and lease times neither overflow nor fail, nor end a lease at once. */
@ExtendWith(ContractExtension.class)
final class HugeDurationsContract {

  private final ContractFixture fixture;
  private final DistributedLock lock;

  HugeDurationsContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().lock(fixture.name());
  }

  @Test
  void longestWaitsAndLeaseTimes_saturate() throws Exception {
    for (TimeUnit unit : TimeUnit.values()) {
      assertThat(lock.tryLock(Long.MAX_VALUE, Long.MAX_VALUE, unit)).as("%s", unit).isTrue();
      assertThat(lock.isHeldByCurrentThread()).isTrue();
      assertThat(lock.remaining()).isPositive();
      lock.unlock();
      assertThat(lock.tryLock(Long.MAX_VALUE, unit)).isTrue();
      lock.unlock();
    }
  }

  @Test
  void longestWait_whileSomebodyHolds_reallyWaits() throws Exception {
    DistributedLock other = fixture.client().lock(fixture.name());
    other.lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> waiting =
        waiter.submit(() -> lock.tryLock(Duration.ofSeconds(Long.MAX_VALUE)));
    fixture.awaitQueue(1);
    other.unlock();
    assertThat(waiting.get(10, TimeUnit.SECONDS)).isTrue();
    waiter.run(lock::unlock);
  }
}
