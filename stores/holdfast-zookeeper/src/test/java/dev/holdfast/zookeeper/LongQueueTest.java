package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.zookeeper.layout.EntryName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the cost and correctness of queues that are so long that the client caches their child list
 * instead of reading it for each waiter.
 */
@Timeout(300)
class LongQueueTest extends ServerFixture {
  private static final Duration LONG_WAIT = Duration.ofMinutes(4);
  private static final int WAITERS = 100;

  enum Kind {
    SEMAPHORE,
    FAIR,
    READERS,
    LATCH
  }

  enum WaitOutcome {
    SERVED,
    CANCELLED_OLDEST_FIRST,
    CANCELLED_NEWEST_FIRST
  }

  private record Cost(long requests, long bytes) {}

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "SEMAPHORE,SERVED",
    "SEMAPHORE,CANCELLED_OLDEST_FIRST",
    "FAIR,SERVED",
    "FAIR,CANCELLED_OLDEST_FIRST",
    "FAIR,CANCELLED_NEWEST_FIRST",
    "READERS,SERVED",
    "LATCH,SERVED"
  })
  @CiCases({"SEMAPHORE, SERVED", "SEMAPHORE, CANCELLED_OLDEST_FIRST"})
  void fourTimesTheWaiters_costAboutFourTimesAsMuch(Kind kind, WaitOutcome outcome)
      throws Exception {
    Cost small = measureCost(kind, outcome, 250);
    Cost large = measureCost(kind, outcome, 1000);
    assertThat(large.requests()).isLessThan(6 * small.requests()).isLessThan(1000 * 15);
    // Cancelling from the tail races with the other client's probes, so the number of listings
    // depends on scheduling. A listing per waiter would cost 16 times as much.
    int factor = outcome == WaitOutcome.CANCELLED_NEWEST_FIRST ? 9 : 6;
    assertThat(large.bytes()).isLessThan(factor * small.bytes()).isLessThan(1000 * 8_000);
  }

  /**
   * Measures the cost of a queue in which two clients alternately add waiters behind a third
   * client.
   */
  private Cost measureCost(Kind kind, WaitOutcome outcome, int count) throws Exception {
    String name = "q" + count;
    AtomicLong bytes = new AtomicLong();
    AtomicLong requests = new AtomicLong();
    TcpProxy proxy = countingProxy(bytes);
    List<LockClient> clients =
        List.of(client(proxy.port(), LONG_TTL), client(proxy.port(), LONG_TTL));
    AutoCloseable blocker = blockWaiters(kind, name);
    int before = requestNodeCount();
    server.observe(request -> requests.incrementAndGet());
    List<CompletableFuture<?>> waits = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      waits.add(addWaiter(kind, clients.get(i % 2), name));
    }
    // A client's latch waiters share a node.
    int nodes = kind == Kind.LATCH ? 2 : count;
    await(() -> requestNodeCount() >= before + nodes);
    if (outcome == WaitOutcome.CANCELLED_NEWEST_FIRST) {
      Collections.reverse(waits);
    }
    if (outcome != WaitOutcome.SERVED) {
      for (int i = 0; i < count; i++) {
        waits.get(i).cancel(false);
      }
      await(() -> requestNodeCount() == before);
    }
    blocker.close();
    if (outcome == WaitOutcome.SERVED) {
      assertThat(all(waits)).succeedsWithin(LONG_WAIT);
    }
    await(() -> requestNodeCount() == 0);
    return new Cost(requests.get(), bytes.get());
  }

  private AutoCloseable blockWaiters(Kind kind, String name) throws InterruptedException {
    LockClient client = client();
    return switch (kind) {
      case SEMAPHORE -> semaphore(client, name, 4).acquire(4, WAIT);
      case FAIR -> client.lock(name).acquire(WAIT);
      case READERS -> client.readWriteLock(name).writeLock().acquire(WAIT);
      case LATCH -> {
        client.countDownLatch(name).trySetCount(1);
        yield client.countDownLatch(name)::countDown;
      }
    };
  }

  private static CompletableFuture<?> addWaiter(Kind kind, LockClient client, String name) {
    return switch (kind) {
      case SEMAPHORE ->
          closeWhenGranted(client.semaphore(name).acquireAsync(1, LONG_WAIT), Permits::close);
      case FAIR -> closeWhenGranted(client.fairLock(name).acquireAsync(LONG_WAIT), Lease::close);
      case READERS ->
          closeWhenGranted(
              client.readWriteLock(name).readLock().note("own node").acquireAsync(LONG_WAIT),
              Lease::close);
      case LATCH -> client.countDownLatch(name).awaitAsync();
    };
  }

  private static <T> CompletableFuture<T> closeWhenGranted(
      CompletableFuture<T> wait, Consumer<T> close) {
    var _ = wait.thenAcceptAsync(close);
    return wait;
  }

  @Tag("slow")
  @Test
  void fullQueue_isServed_andRefusesTheNextWaiter() throws Exception {
    AtomicLong bytes = new AtomicLong();
    LockClient client = defaultClient(countingProxy(bytes).port());
    Lease unrelatedLease = client.lock("bystander").acquire(WAIT);
    Permits holder = semaphore(client(), "s", 16).acquire(16, WAIT);
    List<CompletableFuture<?>> waits = generate(8191, i -> addWaiter(Kind.SEMAPHORE, client, "s"));
    Waits.await("a full queue").atMost(LONG_WAIT).until(() -> requestNodeCount() == 2 + 8191);
    for (LockClient late : List.of(client, client())) {
      assertThatThrownBy(() -> late.semaphore("s").acquire(1, WAIT))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("8191 waiters");
    }
    assertThat(requestNodeCount()).isEqualTo(2 + 8191);
    holder.close();
    assertThat(all(waits)).succeedsWithin(LONG_WAIT);
    assertThat(unrelatedLease.isHeld()).isTrue();
    assertThat(bytes.get()).isLessThan(8191 * 12_000L);
  }

  @Test
  void reducedPermits_applyToWaitersInACachedListing() throws Exception {
    DistributedSemaphore semaphore = semaphore(client(), "s", 3);
    List<Permits> held = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      held.add(semaphore.acquire(1, WAIT));
    }
    DistributedSemaphore other = client().semaphore("s");
    List<CompletableFuture<Permits>> waits = enqueueInOrder(i -> other.acquireAsync(1, LONG_WAIT));
    held.get(0).close();
    held.set(0, waits.get(0).get());
    semaphore.addPermits(-2);
    held.forEach(Permits::close);
    for (int i = 1; i < 10; i++) {
      Permits only = waits.get(i).get();
      assertThat(semaphore.inspect().holders()).hasSize(1);
      assertThat(waits.get(i + 1)).isNotDone();
      only.close();
    }
  }

  @Test
  void morePermitsThanExist_areRefusedAtOnce() throws Exception {
    semaphore(client(), "s", 1).acquire(1, WAIT);
    DistributedSemaphore other = client().semaphore("s");
    List<CompletableFuture<Permits>> waits = enqueueInOrder(i -> other.acquireAsync(1, LONG_WAIT));
    assertThat(other.acquireAsync(2))
        .failsWithin(WAIT)
        .withThrowableThat()
        .withMessageContaining("permits");
    await(() -> requestNodeCount() == 1 + waits.size());
  }

  @Test
  void minimumHoldMissingFromTheCachedListing_blocksTheNextWaiter() throws Exception {
    Lease holder = client().lock("k").acquire(WAIT);
    DistributedLock lock = client().fairLock("k");
    List<CompletableFuture<Lease>> waits =
        enqueueInOrder(
            i -> (i == 2 ? lock.atLeast(Duration.ofHours(1)) : lock).acquireAsync(LONG_WAIT));
    holder.close();
    for (int i = 0; i < 3; i++) {
      waits.get(i).get().close();
    }
    assertThat(lock.tryAcquire(Duration.ofSeconds(1))).isEmpty();
    assertThat(waits.get(3)).isNotDone();
  }

  @Test
  @Tag("slow")
  void deletedWaiters_areEnqueuedAgain() throws Exception {
    Lease holder = client().lock("k").acquire(WAIT);
    LockClient client = client("ttl=9s");
    List<CompletableFuture<?>> waits = enqueueInOrder(i -> addWaiter(Kind.FAIR, client, "k"));
    List<EntryName> queue =
        children(path("k")).stream()
            .map(name -> EntryName.parse(name).orElseThrow())
            .sorted(Comparator.comparingInt(EntryName::counter))
            .toList();
    var raw = rawClient();
    for (int i = 40; i < 80; i++) {
      raw.delete(path("k") + "/" + queue.get(i).name(), -1);
    }
    awaitChildren(path("k"), 1 + WAITERS);
    holder.close();
    assertThat(all(waits)).succeedsWithin(WAIT);
  }

  private <T> List<T> enqueueInOrder(IntFunction<T> request) {
    int before = requestNodeCount();
    List<T> waits = new ArrayList<>();
    for (int i = 0; i < WAITERS; i++) {
      waits.add(request.apply(i));
      Waits.await("a node")
          .pollInterval(Duration.ofMillis(1))
          .until(() -> requestNodeCount() == before + waits.size());
    }
    return waits;
  }

  private static DistributedSemaphore semaphore(LockClient client, String name, int permits) {
    client.semaphore(name).trySetPermits(permits);
    return client.semaphore(name);
  }
}
