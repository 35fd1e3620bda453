package dev.holdfast.tck.moving;

import static dev.holdfast.tck.fixture.Waits.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.LockView.Holder;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.memory.MemoryStoreProvider;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.moving.MovingStore;
import dev.holdfast.tck.memory.MemoryUnderTest;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A client of both stores, beside the clients of the steps before and after it. */
class MoveTest {

  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final long FAR_AHEAD = 4_000_000_000_000_000_000L;

  private final List<MemoryUnderTest> stores =
      List.of(new MemoryUnderTest(), new MemoryUnderTest());
  private final List<LockClient> clients = new ArrayList<>();
  private final LockClient moving = connect(moving().clientName("moving"));

  @AfterEach
  void close() {
    clients.forEach(client -> client.shutdown(Duration.ZERO));
    stores.forEach(MemoryUnderTest::close);
  }

  private LockClientBuilder moving() {
    return LockClient.builder(stores.get(1).uri()).previousStore(stores.get(0).uri());
  }

  private LockClient connect(LockClientBuilder builder) {
    LockClient client = builder.connect();
    clients.add(client);
    return client;
  }

  /** Store 0 is the previous one. */
  private LockClient only(int store) {
    return connect(LockClient.builder(stores.get(store).uri()));
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0, 1", "1, 0", "1, 1"})
  void adjacentSteps_excludeEachOther_withRisingTokens(int store, int ahead) throws Exception {
    only(ahead).raiseTokens(FAR_AHEAD);
    DistributedLock single = only(store).lock("a");
    DistributedLock both = moving.lock("a");

    Lease first = single.acquire(WAIT);
    assertThat(both.tryAcquire(Duration.ZERO)).isEmpty();
    CompletableFuture<Lease> waiting = both.acquireAsync(WAIT);
    await("the waiter").until(() -> single.inspect().queue().size() == 1);
    assertThat(both.inspect().holders())
        .extracting(Holder::fencingToken)
        .containsExactly(first.fencingToken());
    assertThat(waiting).isNotDone();
    first.close();

    Lease second = waiting.get(20, SECONDS);
    waiting = single.acquireAsync(WAIT);
    await("the waiter").until(() -> single.inspect().queue().size() == 1);
    assertThat(waiting).isNotDone();
    second.close();

    Lease third = waiting.get(20, SECONDS);
    assertThat(second.fencingToken()).isGreaterThan(FAR_AHEAD).isGreaterThan(first.fencingToken());
    assertThat(third.fencingToken()).isGreaterThan(second.fencingToken());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void lossInOneStore_losesTheLease_andFreesTheOther(int store) throws Exception {
    LockClient client = connect(moving().sessionTtl(Duration.ofSeconds(2)));
    Lease lease = client.lock("a").acquire(WAIT);

    stores.get(store).forget(new ResourceId(ResourceKind.LOCK, "a"));

    await("the loss").until(() -> !lease.isHeld());
    only(1 - store).lock("a").acquire(WAIT).close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void endOfOneSession_losesTheLease_andClosesTheOther(int store) throws Exception {
    LockClient client = connect(moving().sessionTtl(Duration.ofSeconds(2)));
    Lease lease = client.lock("a").acquire(WAIT);

    stores.get(store).sessions().forEach(stores.get(store)::endSession);

    await("the loss").until(() -> !lease.isHeld());
    await("the other session").until(() -> stores.get(1 - store).sessions().isEmpty());
  }

  @Test
  void waiterThatLosesThePreviousStore_leavesTheNextOne() throws Exception {
    DistributedLock next = only(1).lock("a");
    Lease blocker = next.acquire(WAIT);
    CompletableFuture<Lease> waiting = moving.lock("a").acquireAsync(WAIT);
    await("the waiter").until(() -> next.inspect().queue().size() == 1);
    stores.get(0).forget(new ResourceId(ResourceKind.LOCK, "a"));
    DistributedLock previous = only(0).lock("a");
    Lease intruder = previous.acquire(WAIT);

    blocker.close();

    await("the waiter to start over")
        .until(() -> previous.inspect().queue().size() == 1 && !next.inspect().inUse());
    assertThat(waiting).isNotDone();
    intruder.close();
    assertThat(waiting.get(20, SECONDS).fencingToken()).isGreaterThan(intruder.fencingToken());
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0, 1", "1, 0", "1, 1"})
  void operatorOfOneStore_revokesTheLease(int store, int ahead) throws Exception {
    only(ahead).raiseTokens(FAR_AHEAD);
    Lease lease = moving.lock("a").acquire(WAIT);
    LockClient operator = only(store);
    long shown = operator.lock("a").inspect().holders().get(0).fencingToken();

    assertThat(operator.revoke("a", shown, RevokeMode.LEASE, WAIT))
        .isEqualTo(RevokeOutcome.RELEASED);

    assertThat(lease.isHeld()).isFalse();
    only(1 - store).lock("a").acquire(WAIT).close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void minimumHold_isKeptInBothStores_untilItIsRevoked(int ahead) throws Exception {
    only(ahead).raiseTokens(FAR_AHEAD);
    Lease lease = moving.lock("job").atLeast(Duration.ofHours(1)).acquire(WAIT);
    lease.close();
    moving.close();
    assertThat(only(0).lock("job").tryAcquire(Duration.ZERO)).isEmpty();
    assertThat(only(1).lock("job").tryAcquire(Duration.ZERO)).isEmpty();
    LockClient operator = connect(moving());
    assertThat(operator.list("*").map(found -> found.holder().orElseThrow().fencingToken()))
        .containsExactly(lease.fencingToken());

    operator.revoke("job", lease.fencingToken(), RevokeMode.LEASE, WAIT);

    assertThat(operator.lock("job").tryAcquire(Duration.ZERO)).isPresent();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void idleClient_keepsEachStoreAboveTheOther(int ahead) {
    LockClient leading = only(ahead);
    LockClient lagging = only(1 - ahead);
    leading.raiseTokens(FAR_AHEAD);
    VirtualTime time = new VirtualTime();
    StoreContext context = new StoreContext("idle", "", 0, new SystemTime(), time);
    List<LockStore> both =
        stores.stream()
            .map(
                store -> new MemoryStoreProvider().create(StoreAddress.parse(store.uri()), context))
            .toList();
    LockStore idle = new MovingStore(both.get(0), both.get(1), context);
    var unused = idle.connect();

    time.advance(Duration.ofSeconds(1));
    assertThat(lagging.highestToken()).isGreaterThan(FAR_AHEAD);

    leading.raiseTokens(FAR_AHEAD + 1_000_000);
    time.advance(Duration.ofSeconds(30));
    assertThat(lagging.highestToken()).isGreaterThan(FAR_AHEAD + 1_000_000);

    unused = idle.close();
    time.runDueTasks();
    assertThat(time.pending()).isZero();
  }

  @Test
  void refusalByTheNextStore_leavesNothingInThePreviousOne() throws Exception {
    Lease lease = only(1).lock("a").acquire(WAIT);

    assertThat(moving.lock("a").tryAcquire(Duration.ZERO)).isEmpty();

    assertThat(stores.get(0).leftovers()).isEmpty();
    assertThat(lease.isHeld()).isTrue();
  }

  /** Two clients of one name stand for a swapped client that never gives way. */
  @Test
  void deadlockWithAYoungerRequestThatStays_endsByGivingWay() throws Exception {
    DistributedLock next =
        connect(LockClient.builder(stores.get(1).uri()).clientName("swapped")).lock("a");
    DistributedLock previous =
        connect(LockClient.builder(stores.get(0).uri()).clientName("swapped")).lock("a");
    Lease half = next.acquire(WAIT);
    CompletableFuture<Lease> waiting = moving.lock("a").acquireAsync(WAIT);
    await("the waiter").until(() -> next.inspect().queue().size() == 1);

    previous.acquire(WAIT).close();

    assertThat(waiting).isNotDone();
    half.close();
    assertThat(waiting).succeedsWithin(WAIT);
  }

  @Test
  void semaphoresAndLatches_areRefusedByName() {
    assertThatThrownBy(() -> moving.semaphore("a"))
        .isInstanceOf(UnsupportedOperationException.class)
        .hasMessageContaining("Semaphores and latches cannot move");
    assertThatThrownBy(() -> moving.countDownLatch("a"))
        .isInstanceOf(UnsupportedOperationException.class);
  }

  @Test
  void sameStoreTwice_isRefused() {
    String uri = stores.get(0).uri();

    assertThatThrownBy(() -> LockClient.builder(uri).previousStore(uri).connect())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("lead to the same locks");
    assertThat(stores.get(0).leftovers()).isEmpty();
    assertThat(stores.get(0).sessions()).isEmpty();
  }
}
