package dev.holdfast.tck.memory;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.tck.fault.CallType;
import dev.holdfast.tck.fault.Faults;
import dev.holdfast.tck.fault.FaultyNetwork;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Multi-locks of 1,000 members. {@code LargeMultiLockTest} has the other stores. */
class ManyMembersTest {

  private static final int SIZE = 1_000;
  private static final Duration WAIT = Duration.ofMinutes(1);

  private final String address = "memory://" + UUID.randomUUID();
  private final Faults faults = Faults.scriptedOnly();
  private final FaultyNetwork network = FaultyNetwork.to(address, faults);
  private final LockClient client = connect(network.uri());
  private final LockClient other = connect(address);

  private static LockClient connect(String uri) {
    return LockClient.builder(uri).sessionTtl(Duration.ofMinutes(10)).connect();
  }

  @AfterEach
  void close() {
    client.close();
    other.close();
    network.close();
  }

  private static String name(int index) {
    return "k%04d".formatted(index);
  }

  private static List<DistributedLock> locks(int count, Function<String, DistributedLock> lock) {
    return IntStream.range(0, count).mapToObj(ManyMembersTest::name).map(lock).toList();
  }

  private static DistributedLock all(LockClient owner, int count) {
    return owner.multiLock(locks(count, owner::lock));
  }

  private void assertFree(int count) throws InterruptedException {
    all(other, count).acquire(WAIT).close();
  }

  @Test
  void exclusiveMembers_takeOneCallForEach128() throws Exception {
    try (Lease lease = all(client, SIZE).fair().acquireAsync(WAIT).get(60, SECONDS)) {
      assertThat(lease.members())
          .hasSize(SIZE)
          .allMatch(it -> it.fencingToken() == lease.fencingToken(it.name()));
    }
    assertThat(faults.count(CallType.REQUEST_TOGETHER)).isEqualTo(8);
    assertThat(faults.count(CallType.REQUEST)).isZero();
    assertThat(faults.count(CallType.RELEASE)).isEqualTo(SIZE);
  }

  @Test
  void readAndWriteMembers_takeOneCallEach_andAnEqualMultiLockUnlocksThem() throws Exception {
    List<DistributedLock> members =
        locks(
            SIZE,
            name ->
                name.hashCode() % 2 == 0
                    ? client.readWriteLock(name).readLock()
                    : client.lock(name));
    assertThat(client.multiLock(members).tryLock(WAIT, WAIT)).isTrue();
    client.multiLock(members).unlock();

    assertThat(faults.count(CallType.REQUEST) + faults.count(CallType.REQUEST_TOGETHER))
        .isBetween(SIZE / 2, SIZE);
    assertFree(SIZE);
  }

  @Test
  void grantsThatArriveAtOnce_doNotOverflowASmallStack() throws Exception {
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    // The store replies through the scheduler, so this one makes each call complete in its caller.
    Scheduler inline =
        (task, delayNanos) -> {
          if (delayNanos == 0 && Thread.currentThread().getName().equals("small-stack")) {
            task.run();
            return () -> {};
          }
          Future<?> scheduled = timer.schedule(task, delayNanos, NANOSECONDS);
          return () -> scheduled.cancel(false);
        };
    try (LockClient quick = LockClient.builder(address).time(new SystemTime(), inline).connect()) {
      DistributedLock readers =
          quick.multiLock(locks(SIZE, it -> quick.readWriteLock(it).readLock()));
      FutureTask<Lease> task = new FutureTask<>(() -> readers.acquire(WAIT));
      new Thread(null, task, "small-stack", 256 * 1024).start();

      task.get(20, SECONDS).close();
    } finally {
      timer.shutdownNow();
    }
  }

  @Test
  void busyLastMember_timeoutAndCancellation_leaveNoneHeld() throws Exception {
    DistributedLock lock = all(client, SIZE);
    try (Lease _ = other.lock(name(SIZE - 1)).acquire(WAIT)) {
      assertThat(lock.tryLock()).isFalse();
      assertThat(lock.tryLock(Duration.ofMillis(50))).isFalse();
      all(other, SIZE - 1).acquire(Duration.ZERO).close();

      var attempt = lock.acquireAsync(WAIT);
      await().until(() -> client.status().held().size() == SIZE - 1);
      attempt.cancel(true);
      assertFree(SIZE - 1);
    }
  }

  @Test
  void failureOfTheFifthCall_leavesNoneHeld() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    faults.dropCalls(type -> type == CallType.REQUEST_TOGETHER && calls.incrementAndGet() == 5);

    assertThatThrownBy(all(client, SIZE)::tryLock).isInstanceOf(StoreUnavailableException.class);

    assertThat(client.status().held()).isEmpty();
    assertFree(SIZE);
  }

  @Test
  void name_listsUpTo128Members_andCountsMore() throws InterruptedException {
    assertThat(all(client, 128).name().split(", ", -1)).hasSize(128);
    assertThat(all(client, 129).name()).isEqualTo("k0000, k0001, k0002 and 126 others");
    try (Lease lease = all(client, SIZE).acquire(WAIT)) {
      assertThatThrownBy(() -> lease.fencingToken("x"))
          .hasMessageEndingWith("it holds k0000, k0001, k0002 and 997 others");
    }
  }

  @Test
  void unlock_afterAllMembersWereLost_throwsABoundedException_andCanLockAgain() throws Exception {
    DistributedLock lock = all(client, 1_024);
    assertThat(lock.tryLock(60, 1, SECONDS)).isTrue();
    await().until(() -> client.status().held().isEmpty());

    assertThatThrownBy(lock::unlock)
        .isInstanceOf(LockLostException.class)
        .satisfies(lost -> assertThat(lost.getSuppressed()).hasSize(127));

    assertThat(lock.tryLock(WAIT)).isTrue();
    lock.unlock();
    assertFree(1_024);
  }
}
