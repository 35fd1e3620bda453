package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.ClientStatus.Waiting;
import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The order in which waiters acquire, and freedom from starvation. */
@ExtendWith(ContractExtension.class)
@Needs(Capability.QUEUE)
final class FairnessContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;

  FairnessContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  private CompletableFuture<Boolean> recordWhenAcquired(
      DistributedLock lock, List<Integer> order, int position) {
    return fixture
        .thread()
        .start(() -> {
          lock.lock();
          order.add(position);
          lock.unlock();
        });
  }

  @Test
  @Needs(Capability.PLACES) // PLACES: each request has its own entry in the store's queue.
  void fairRequests_areServedInFifoOrder_acrossClients() throws Exception {
    List<LockClient> clients = List.of(fixture.client(), fixture.client(), fixture.client());
    DistributedLock held = clients.get(0).fairLock(fixture.name());
    held.lock();
    List<Integer> order = Collections.synchronizedList(new ArrayList<>());
    List<CompletableFuture<Boolean>> waiting = new ArrayList<>();
    for (int i = 0; i < 9; i++) {
      DistributedLock lock = clients.get(i % clients.size()).fairLock(fixture.name());
      waiting.add(recordWhenAcquired(lock, order, i));
      fixture.awaitQueue(i + 1);
    }
    held.unlock();
    for (CompletableFuture<Boolean> future : waiting) {
      future.get(10, TimeUnit.SECONDS);
    }
    assertThat(order).containsExactlyElementsOf(IntStream.range(0, 9).boxed().toList());
  }

  @Test
  void threadsOfOneClient_areServedInFifoOrder() throws Exception {
    LockClient client = fixture.client();
    DistributedLock lock = client.lock(fixture.name());
    lock.lock();
    List<Integer> order = Collections.synchronizedList(new ArrayList<>());
    List<CompletableFuture<Boolean>> waiting = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      int count = i + 1;
      waiting.add(recordWhenAcquired(lock, order, i));
      await(count + " to wait").until(() -> waiters(client) == count);
    }
    lock.unlock();
    for (CompletableFuture<Boolean> future : waiting) {
      future.get(10, TimeUnit.SECONDS);
    }
    assertThat(order).containsExactly(0, 1, 2, 3, 4);
  }

  private static int waiters(LockClient client) {
    return client.status().waiting().stream().mapToInt(Waiting::waiters).sum();
  }

  @Test
  void fairAndNonFairRequests_excludeEachOther() throws Exception {
    DistributedLock nonFair = fixture.client().lock(fixture.name());
    DistributedLock fair = fixture.client().fairLock(fixture.name());
    nonFair.lock();
    assertThat(fair.tryLock()).isFalse();
    assertThat(fair.tryLock(Duration.ofMillis(50))).isFalse();
    nonFair.unlock();
    assertThat(fair.tryLock()).isTrue();
    assertThat(nonFair.tryLock()).isFalse();
    fair.unlock();
  }

  @Test
  void busyThreadsOfOneClient_doNotStarveAnotherClient() throws Exception {
    DistributedLock busy = fixture.client().lock(fixture.name());
    assertNotStarved(4, busy, fixture.client().lock(fixture.name()), 20);
  }

  @Test
  void fairWaiterOfTheSameClient_isNotStarvedByItsOtherThreads() throws Exception {
    DistributedLock busy = fixture.client().lock(fixture.name());
    assertNotStarved(3, busy, busy.fair(), 10);
  }

  /** Asserts that a contender acquires repeatedly while other threads lock and unlock in a loop. */
  private void assertNotStarved(
      int threads, DistributedLock busy, DistributedLock contender, int rounds) throws Exception {
    AtomicBoolean stop = new AtomicBoolean();
    List<CompletableFuture<Boolean>> loops = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      loops.add(
          fixture
              .thread()
              .start(() -> {
                while (!stop.get()) {
                  busy.lock();
                  busy.unlock();
                }
              }));
    }
    try {
      for (int round = 0; round < rounds; round++) {
        assertThat(contender.tryLock(LONG_WAIT)).isTrue();
        contender.unlock();
      }
    } finally {
      stop.set(true);
    }
    for (CompletableFuture<Boolean> loop : loops) {
      loop.get(10, TimeUnit.SECONDS);
    }
  }
}
