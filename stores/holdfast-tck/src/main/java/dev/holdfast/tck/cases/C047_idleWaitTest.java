package dev.holdfast.tck.cases;

import static dev.holdfast.tck.arena.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.tck.arena.Actor;
import dev.holdfast.tck.arena.Arena;
import dev.holdfast.tck.arena.ContractExtension;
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
final class C047_idleWaitTest {

  private final Arena arena;
  private final LockClient client;
  private final DistributedLock held;

  C047_idleWaitTest(Arena arena) {
    this.arena = arena;
    this.client = arena.client();
    this.held = arena.client().lock(arena.name() + "-b");
  }

  @Test
  void waiterWithALeaseOfAMinute_burnsNoProcessor_andGetsThem() throws Exception {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    DistributedLock both =
        client.multiLock(client.lock(arena.name() + "-a"), client.lock(arena.name() + "-b"));
    Actor waiter = arena.actor();
    held.lock();
    CompletableFuture<Boolean> waiting = waiter.begins(() -> both.tryLock(2, 1, TimeUnit.MINUTES));
    waiter.awaitBlocked();
    long id = waiter.thread().getId();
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
    assertThat(waiter.gets(both::remaining)).isPositive();
    waiter.does(both::unlock);
  }
}
