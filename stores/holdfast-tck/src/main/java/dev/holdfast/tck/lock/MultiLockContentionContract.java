package dev.holdfast.tck.lock;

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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Contended multi-locks neither deadlock nor spin. */
@ExtendWith(ContractExtension.class)
final class MultiLockContentionContract {

  private static final int CLIENTS = 3;
  private static final int THREADS = 4;
  private static final int ROUNDS = 50;

  private final ContractFixture fixture;
  private final Map<String, Thread> owners = new ConcurrentHashMap<>();

  MultiLockContentionContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  @Tag("slow")
  void overlappingLockSetsInAnyOrder_areExclusive_andDoNotDeadlock() throws Exception {
    List<CompletableFuture<Boolean>> results = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      LockClient client = fixture.client();
      for (int j = 0; j < THREADS; j++) {
        Random random = new Random(10L * i + j);
        results.add(fixture.thread().start(() -> lockRandomTriples(client, random)));
      }
    }
    for (CompletableFuture<Boolean> result : results) {
      result.get(60, TimeUnit.SECONDS);
    }
    LockClient last = fixture.client();
    for (String name : names()) {
      assertThat(last.lock(name).tryLock()).isTrue();
      last.lock(name).unlock();
    }
  }

  private List<String> names() {
    List<String> names = new ArrayList<>();
    List.of("a", "b", "c", "d", "e").forEach(suffix -> names.add(fixture.name() + "-" + suffix));
    return names;
  }

  private void lockRandomTriples(LockClient client, Random random) {
    for (int round = 0; round < ROUNDS; round++) {
      List<String> names = names();
      Collections.shuffle(names, random);
      List<String> three = names.subList(0, 3);
      DistributedLock lock = client.multiLock(three.stream().map(client::lock).toList());
      lock.lock();
      three.forEach(name -> assertThat(owners.put(name, Thread.currentThread())).isNull());
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
      three.forEach(owners::remove);
      lock.unlock();
    }
  }

  /**
   * Checks that the waiting thread does not spin. {@code CommandCountTest} checks that it sends no
   * store commands while it waits.
   */
  @Test
  void waiterWithALongLeaseTime_staysParked_untilItAcquires() throws Exception {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    LockClient client = fixture.client();
    DistributedLock held = fixture.client().lock(fixture.name() + "-b");
    DistributedLock multiLock =
        client.multiLock(client.lock(fixture.name() + "-a"), client.lock(fixture.name() + "-b"));
    TestThread waiter = fixture.thread();
    held.lock();
    CompletableFuture<Boolean> waiting =
        waiter.submit(() -> multiLock.tryLock(2, 1, TimeUnit.MINUTES));
    waiter.awaitBlocked();
    long id = waiter.javaThread().threadId();
    AtomicLong parks = new AtomicLong();
    await("the waiter to stay parked without waking")
        .during(Duration.ofSeconds(2))
        .until(() -> {
          ThreadInfo info = threads.getThreadInfo(id);
          return parks.getAndSet(info.getWaitedCount()) == info.getWaitedCount()
              && info.getThreadState() != Thread.State.RUNNABLE;
        });
    assertThat(waiting).isNotDone();
    held.unlock();
    assertThat(waiting.get(10, TimeUnit.SECONDS)).isTrue();
    assertThat(waiter.call(multiLock::remaining)).isPositive();
    waiter.run(multiLock::unlock);
  }
}
