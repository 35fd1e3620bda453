package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Mutual exclusion through the methods of {@link java.util.concurrent.locks.Lock}. */
@ExtendWith(ContractExtension.class)
final class MutexContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;

  MutexContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  /** Loses an update if two threads increment concurrently. */
  private static final class Counter {
    private int value;

    void increment() {
      int read = value;
      LockSupport.parkNanos(1);
      value = read + 1;
    }
  }

  @Test
  void threadsOfSeveralClients_loseNoUpdate() {
    int perThread = 25;
    Counter counter = new Counter();
    List<CompletableFuture<Boolean>> runs = new ArrayList<>();
    for (int client = 0; client < 3; client++) {
      DistributedLock lock = fixture.client().lock(fixture.name());
      for (int thread = 0; thread < 4; thread++) {
        runs.add(fixture.thread().start(() -> incrementRepeatedly(lock, counter, perThread)));
      }
    }
    CompletableFuture.allOf(runs.toArray(CompletableFuture[]::new)).join();
    assertThat(counter.value).isEqualTo(perThread * runs.size());
  }

  private static void incrementRepeatedly(DistributedLock lock, Counter counter, int times) {
    for (int round = 0; round < times; round++) {
      lock.lock();
      try {
        counter.increment();
      } finally {
        lock.unlock();
      }
    }
  }

  @Test
  void freeLock_isAcquiredImmediately() throws Exception {
    DistributedLock lock = fixture.client().lock(fixture.name());
    assertThat(lock.tryLock()).isTrue();
    assertThat(lock.isLocked()).isTrue();
    lock.unlock();
    assertThat(lock.isLocked()).isFalse();
    assertThat(lock.tryLock(Duration.ZERO)).isTrue();
    lock.unlock();
  }

  @Test
  void heldLock_isRefusedToOtherClients() throws Exception {
    DistributedLock held = fixture.client().lock(fixture.name());
    DistributedLock contender = fixture.client().lock(fixture.name());
    held.lock();
    assertThat(contender.tryLock()).isFalse();
    assertThat(contender.tryLock(Duration.ZERO)).isFalse();
    assertThat(contender.tryLock(0, TimeUnit.SECONDS)).isFalse();
    assertThat(contender.tryLock(-1, TimeUnit.SECONDS)).isFalse();
    assertThat(contender.tryLock(Duration.ofMillis(100))).isFalse();
    assertThat(contender.tryAcquire(Duration.ofMillis(100))).isEmpty();
    held.unlock();
    assertThat(contender.tryLock()).isTrue();
    contender.unlock();
  }

  @Test
  void heldLock_isRefusedToOtherThreadsOfTheSameClient() throws Exception {
    DistributedLock lock = fixture.client().lock(fixture.name());
    lock.lock();
    TestThread otherThread = fixture.thread();
    assertThat(otherThread.call(() -> lock.tryLock())).isFalse();
    assertThat(otherThread.call(() -> lock.tryLock(Duration.ofMillis(100)))).isFalse();
    assertThat(otherThread.call(() -> lock.tryAcquire(Duration.ZERO))).isEmpty();
    lock.unlock();
    assertThat(otherThread.call(() -> lock.tryLock())).isTrue();
    otherThread.run(lock::unlock);
  }

  @Test
  void waiter_getsTheLockWhenAnotherClientReleases() throws Exception {
    DistributedLock held = fixture.client().lock(fixture.name());
    DistributedLock contender = fixture.client().lock(fixture.name());
    held.lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.submit(() -> contender.tryLock(LONG_WAIT));
    waiter.awaitBlocked();
    held.unlock();
    assertThat(acquired.get(5, TimeUnit.SECONDS)).isTrue();
    waiter.run(contender::unlock);
  }

  @Test
  void waiter_getsTheLockWhenAThreadOfTheSameClientReleases() throws Exception {
    DistributedLock lock = fixture.client().lock(fixture.name());
    lock.lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.start(lock::lock);
    waiter.awaitBlocked();
    lock.unlock();
    assertThat(acquired.get(5, TimeUnit.SECONDS)).isTrue();
    waiter.run(lock::unlock);
  }

  @Test
  void timedOutWaiter_leavesTheQueue_andIsNotGranted() throws Exception {
    DistributedLock held = fixture.client().lock(fixture.name());
    DistributedLock contender = fixture.client().lock(fixture.name());
    held.lock();
    assertThat(contender.tryLock(Duration.ofMillis(50))).isFalse();
    fixture.awaitQueue(0);
    held.unlock();
    assertThat(held.tryLock()).isTrue();
    held.unlock();
  }

  @Test
  @Needs(Capability.QUEUE)
  void tryLock_doesNotOvertakeWaiters() throws Exception {
    DistributedLock held = fixture.client().lock(fixture.name());
    DistributedLock contender = fixture.client().lock(fixture.name());
    DistributedLock noWait = fixture.client().lock(fixture.name());
    held.lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.start(contender::lock);
    fixture.awaitQueue(1);
    held.unlock();
    assertThat(noWait.tryLock()).isFalse();
    acquired.get(5, TimeUnit.SECONDS);
    waiter.run(contender::unlock);
  }

  @Test
  void concurrentTimeoutsInANewClient_returnFalse() throws Exception {
    LockClient holder = fixture.client();
    List<String> names = IntStream.range(0, 20).mapToObj(i -> fixture.name() + i).toList();
    names.forEach(name -> holder.lock(name).lock());

    LockClient client = fixture.client();
    List<CompletableFuture<Boolean>> attempts = new ArrayList<>();
    for (String name : names) {
      attempts.add(fixture.thread().submit(() -> client.lock(name).tryLock(Duration.ofMillis(50))));
    }

    for (CompletableFuture<Boolean> attempt : attempts) {
      assertThat(attempt.get(10, TimeUnit.SECONDS)).isFalse();
    }
    names.forEach(name -> holder.lock(name).unlock());
  }

  @Test
  @Tag("slow")
  void releasesRacingWithRequests_alwaysWakeTheWaiter() {
    // Waiters poll at a fraction of the session TTL. With this TTL no poll happens during the test,
    // so a missed notification fails it.
    Duration ttl = Duration.ofHours(1);
    List<CompletableFuture<Boolean>> runs = new ArrayList<>();
    for (int seed = 0; seed < 2; seed++) {
      DistributedLock lock =
          fixture.client(options -> options.sessionTtl(ttl)).lock(fixture.name());
      Random random = new Random(seed);
      runs.add(fixture.thread().start(() -> holdForRandomTimes(lock, random)));
    }

    runs.forEach(run -> assertThat(run).succeedsWithin(Duration.ofSeconds(100)));
  }

  private static void holdForRandomTimes(DistributedLock lock, Random random) {
    for (int round = 0; round < 1_000; round++) {
      lock.lock();
      LockSupport.parkNanos(random.nextInt(200_000));
      lock.unlock();
    }
  }
}
