package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A latch that reaches zero lets everybody through, not only the first of each client. */
@ExtendWith(ContractExtension.class)
@Needs(Capability.LATCHES)
final class AllLatchWaitersContract {

  /** Whoever was forgotten would ask again after about a third of it. */
  private static final Duration TTL = Duration.ofMinutes(1);

  private final ContractFixture fixture;

  AllLatchWaitersContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  private DistributedCountDownLatch latch() {
    return fixture.client(options -> options.sessionTtl(TTL)).countDownLatch(fixture.name());
  }

  @Test
  void asyncAndBlockedAwaits_ofTwoClients_allGetThrough() throws Exception {
    DistributedCountDownLatch first = latch();
    DistributedCountDownLatch second = latch();
    first.trySetCount(1);
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      DistributedCountDownLatch latch = i % 2 == 0 ? first : second;
      all.add(fixture.track(latch.awaitAsync()));
      all.add(fixture.thread().submit(() -> latch.await(Duration.ofSeconds(20))));
    }
    fixture.awaitLatchWaiters(2);
    first.countDown();
    for (CompletableFuture<?> one : all) {
      assertThat(one.get(10, TimeUnit.SECONDS)).isIn(true, null);
    }
  }
}
