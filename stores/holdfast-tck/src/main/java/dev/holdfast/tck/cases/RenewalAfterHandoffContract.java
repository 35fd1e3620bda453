package dev.holdfast.tck.cases;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** One thread's unlock must not end the renewal of the lock that another thread takes next. */
@ExtendWith(ContractExtension.class)
final class RenewalAfterHandoffContract {

  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Duration TTL = Duration.ofSeconds(4);

  private final ContractFixture fixture;
  private final DistributedLock lock;

  RenewalAfterHandoffContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client(options -> options.sessionTtl(TTL)).lock(fixture.name());
  }

  @Test
  void afterManyHandovers_theLastHolderIsStillRenewed() throws Exception {
    TestThread first = fixture.thread();
    TestThread second = fixture.thread();
    CompletableFuture<Boolean> one = first.start(() -> alternate(500));
    CompletableFuture<Boolean> two = second.start(() -> alternate(500));
    one.get(20, TimeUnit.SECONDS);
    two.get(20, TimeUnit.SECONDS);
    DistributedLock other = fixture.client().lock(fixture.name());
    try (Lease lease = lock.acquire(LONG)) {
      long startNanos = System.nanoTime();
      long longNanos = TTL.plusSeconds(2).toNanos();
      await("more than the TTL to pass")
          .atMost(LONG)
          .until(
              () -> {
                assertThat(lease.isHeld()).isTrue();
                assertThat(other.remaining()).isPositive();
                return System.nanoTime() - startNanos > longNanos;
              });
      assertThat(other.tryLock()).isFalse();
    }
  }

  private void alternate(int rounds) throws InterruptedException {
    for (int i = 0; i < rounds; i++) {
      if (lock.tryLock(LONG)) {
        lock.unlock();
      }
    }
  }
}
