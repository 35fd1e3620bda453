package dev.holdfast.verification.threads;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LeaderElection;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.RevokeMode;
import dev.holdfast.verification.threads.Caller.Work;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** The blocking calls of each primitive, as one kind of thread makes them. */
record PrimitiveSteps(Caller caller, String storeUri, LockClient client, LockClient other) {

  private static final Duration SHORT = Duration.ofMillis(50);

  Map<String, Work> steps() {
    Map<String, Work> calls = new LinkedHashMap<>();
    calls.put("connect and close", () -> LockClient.connect(storeUri).close());
    calls.put("lock", () -> lockAndUnlock(client.lock("plain")));
    calls.put("fair lock", () -> lockAndUnlock(client.fairLock("fair")));
    calls.put("read lock", () -> lockAndUnlock(client.readWriteLock("shared").readLock()));
    calls.put("write lock", () -> lockAndUnlock(client.readWriteLock("shared").writeLock()));
    calls.put("multi-lock", () -> lockAndUnlock(multiLock("first", "second")));
    calls.put("busy locks", this::busyLocks);
    calls.put("minimum hold", this::minimumHold);
    calls.put("semaphore", this::semaphore);
    calls.put("latch", this::latch);
    calls.put("election", this::election);
    calls.put("inspect and revoke", this::inspectAndRevoke);
    calls.replaceAll((name, call) -> () -> caller.runWithQueuedTasks(call));
    calls.put("nested locks lose no update", this::nestedLocks);
    calls.put("many small tasks end", this::manySmallTasks);
    calls.put("latch that queued tasks open", this::latchUnderAContendedLock);
    calls.put("barrier of more tasks than threads", this::barrier);
    return calls;
  }

  private DistributedLock multiLock(String first, String second) {
    return client.multiLock(client.lock(first), client.lock(second));
  }

  private static void lockAndUnlock(DistributedLock lock) throws Exception {
    holding(lock, () -> assertThat(lock.getHoldCount()).isOne());
    assertThat(lock.isHeldByCurrentThread()).isFalse();
  }

  private static void holding(DistributedLock lock, Work work) throws Exception {
    lock.lock();
    try {
      work.run();
    } finally {
      lock.unlock();
    }
  }

  private void busyLocks() throws Exception {
    try (Lease _ = other.lock("busy").acquire()) {
      assertThat(client.lock("busy").tryLock(50, MILLISECONDS)).isFalse();
      assertThat(multiLock("busy", "free").tryAcquire(SHORT)).isEmpty();
    }
  }

  private void minimumHold() throws Exception {
    try (Lease lease = client.lock("minimum").atLeast(SHORT).acquire()) {
      assertThat(lease.holdAtLeast(SHORT.multipliedBy(2))).isTrue();
    }
  }

  private void semaphore() throws Exception {
    DistributedSemaphore semaphore = client.semaphore("permits");
    assertThat(semaphore.trySetPermits(2)).isTrue();
    semaphore.acquire(2).close();
    assertThat(semaphore.availablePermits()).isEqualTo(2);
  }

  private void latch() throws Exception {
    DistributedCountDownLatch latch = client.countDownLatch("latch");
    assertThat(latch.trySetCount(1)).isTrue();
    assertThat(latch.await(SHORT)).isFalse();
    latch.countDown();
    assertThat(latch.await(1, MINUTES)).isTrue();
  }

  private void election() throws Exception {
    try (LeaderElection election = client.election("leader")) {
      assertThat(election.campaign().isHeld()).isTrue();
      election.resign();
    }
  }

  private void inspectAndRevoke() throws Exception {
    long token = other.lock("revoked").acquire().fencingToken();
    try (Stream<LockSummary> locks = client.list("revoked")) {
      assertThat(locks).hasSize(1);
    }
    client.revoke("revoked", token, RevokeMode.FORCE, Duration.ZERO);
    assertThat(client.lock("revoked").isLocked()).isFalse();
  }

  /** A task that ran during the release of the inner lock would reenter the outer one. */
  private void nestedLocks() throws Exception {
    var counter = new AtomicInteger();
    Work increment =
        () -> {
          int read = counter.get();
          lockAndUnlock(client.lock("inner"));
          counter.set(read + 1);
        };

    assertThat(caller.countFailures(60, i -> () -> holding(client.lock("outer"), increment)))
        .isZero();
    assertThat(counter).hasValue(60);
  }

  private void manySmallTasks() throws Exception {
    int tasks = storeUri.startsWith("redis") ? 4_000 : 400;
    assertThat(caller.countFailures(tasks, i -> () -> lockAndUnlock(client.lock("small" + i % 8))))
        .isZero();
  }

  /** The common pool has at most 256 spare threads. */
  private void barrier() throws Exception {
    DistributedCountDownLatch latch = client.countDownLatch("barrier");
    assertThat(latch.trySetCount(300)).isTrue();
    Work party =
        () -> {
          latch.countDown();
          assertThat(latch.await(1, MINUTES)).isTrue();
        };

    assertThat(caller.countFailures(300, i -> party)).isZero();
  }

  /** The other workers wait for the lock, so the pool needs a new thread for the queued task. */
  private void latchUnderAContendedLock() throws Exception {
    DistributedCountDownLatch latch = client.countDownLatch("opened by a task");
    DistributedLock lock = client.lock("contended");
    var held = new CountDownLatch(1);
    var rivals = new CountDownLatch(2);
    Work holder =
        () -> {
          assertThat(latch.trySetCount(1)).isTrue();
          held.countDown();
          rivals.await();
          var _ = caller.start(latch::countDown);
          assertThat(latch.await(30_000, MILLISECONDS)).isTrue();
        };
    Work rival =
        () -> {
          held.await();
          rivals.countDown();
          lockAndUnlock(lock);
        };

    List<Work> tasks = List.of(() -> holding(lock, holder), rival, rival);
    assertThat(caller.countFailures(tasks.size(), tasks::get)).isZero();
  }
}
