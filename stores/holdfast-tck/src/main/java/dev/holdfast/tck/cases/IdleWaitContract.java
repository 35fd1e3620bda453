package dev.holdfast.tck.cases;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Waiting for several locks, one of which is held elsewhere, costs no processor time, whatever unit
 * the lease time was given in. How few commands it costs is seen in {@code CommandCountTest}.
 */
@ExtendWith(ContractExtension.class)
final class IdleWaitContract {

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedLock held;

  IdleWaitContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.held = fixture.client().lock(fixture.name() + "-b");
  }

  @Test
  void waiterWithALeaseOfAMinute_burnsNoProcessor_andGetsThem() throws Exception {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    DistributedLock both =
        client.multiLock(client.lock(fixture.name() + "-a"), client.lock(fixture.name() + "-b"));
    TestThread waiter = fixture.thread();
    held.lock();
    CompletableFuture<Boolean> waiting = waiter.submit(() -> both.tryLock(2, 1, TimeUnit.MINUTES));
    waiter.awaitBlocked();
    long id = waiter.javaThread().getId();
    AtomicLong parks = new AtomicLong();
    await("the waiter to stay parked without waking")
        .during(Duration.ofSeconds(2))
        .until(
            () -> {
              ThreadInfo info = threads.getThreadInfo(id);
              return parks.getAndSet(info.getWaitedCount()) == info.getWaitedCount()
                  && info.getThreadState() != Thread.State.RUNNABLE;
            });
    assertThat(waiting).isNotDone();
    held.unlock();
    assertThat(waiting.get(10, TimeUnit.SECONDS)).isTrue();
    assertThat(waiter.call(both::remaining)).isPositive();
    waiter.run(both::unlock);
  }
}
