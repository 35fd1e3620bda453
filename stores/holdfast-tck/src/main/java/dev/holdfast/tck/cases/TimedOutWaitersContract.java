package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Impatient waiters with long lease times do not spoil the queue for those who come later. */
@ExtendWith(ContractExtension.class)
@Needs(Capability.QUEUE)
final class TimedOutWaitersContract {

  private static final Duration LEASE_TIME = Duration.ofSeconds(30);

  private final ContractFixture fixture;

  TimedOutWaitersContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void afterManyImpatientWaiters_aNewcomerIsServedAtOnce() throws Exception {
    LockClient client = fixture.client();
    List<CompletableFuture<Boolean>> results = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      DistributedLock fair = client.fairLock(fixture.name());
      results.add(fixture.thread().start(() -> tryOften(fair)));
    }
    for (CompletableFuture<Boolean> end : results) {
      end.get(20, TimeUnit.SECONDS);
    }
    DistributedLock newcomer = fixture.client().fairLock(fixture.name());
    fixture.awaitQueue(0);
    assertThat(newcomer.tryLock(LEASE_TIME.dividedBy(3))).isTrue();
    newcomer.unlock();
  }

  private static void tryOften(DistributedLock fair) throws InterruptedException {
    for (int i = 0; i < 40; i++) {
      if (fair.tryLock(Duration.ofMillis(10), LEASE_TIME)) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(8));
        fair.unlock();
      }
    }
  }
}
