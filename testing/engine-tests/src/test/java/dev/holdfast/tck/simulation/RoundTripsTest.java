package dev.holdfast.tck.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import dev.holdfast.Permits;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.VirtualSession;
import dev.holdfast.tck.fault.CallType;
import dev.holdfast.tck.fault.DeliveryFault;
import dev.holdfast.tck.fault.Faults;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests asynchronous release and the lock cache in virtual time, where delays are exact. */
class RoundTripsTest {

  private static final Duration TTL = Duration.ofSeconds(30);
  private static final Duration ROUND_TRIP = Duration.ofMillis(10);

  private final VirtualTime time = new VirtualTime(7);
  private final String name = "round-trips-" + UUID.randomUUID();
  private final MemorySpaceView storeState = MemorySpaceView.open(name, time);
  private final Faults faults = new Faults(1);
  private final FaultyNetwork network = FaultyNetwork.to("memory://" + name, faults);
  private final DistributedLock remoteLock = connect("memory://" + name).lock("a");
  private final List<String> events = new ArrayList<>();

  private final class Recorder implements LockListener {
    @Override
    public void onRelease(LockKind kind, String lock, Duration held, boolean handedOn) {
      events.add("released");
    }

    @Override
    public void onReleaseFailed(LockKind kind, String lock, ReleaseUnknownException failure) {
      events.add("failed");
    }

    @Override
    public void onLost(LockKind kind, String lock, long token, Duration held, LossReason reason) {
      events.add("lost");
    }
  }

  @AfterEach
  void close() {
    network.close();
    storeState.close();
  }

  @ParameterizedTest
  @CsvSource({
    "release=sync, true, 40",
    "release=async, true, 20",
    "release=async, false, 20",
    "lockCache=500ms, false, 1",
    "lockCache=500ms&release=async, true, 20"
  })
  void twentyCycles_waitForThisManyRoundTrips(String options, boolean newNames, int roundTrips) {
    LockClient client = client(options);
    for (int i = 0; i < 20; i++) {
      faults.injectNext(CallType.REQUEST, DeliveryFault.delayResponse(ROUND_TRIP));
      faults.injectNext(CallType.RELEASE, DeliveryFault.delayResponse(ROUND_TRIP));
    }
    long start = time.nanos();
    for (int i = 0; i < 20; i++) {
      Lease lease = await(client.lock(newNames ? "n" + i : "a").acquireAsync(TTL));
      if (options.equals("release=sync")) {
        // A blocking close would stop the virtual clock.
        await(lease.closeAsync());
      } else {
        lease.close();
      }
    }
    assertThat(Duration.ofNanos(time.nanos() - start).dividedBy(ROUND_TRIP)).isEqualTo(roundTrips);
  }

  @Test
  void unconfirmedRelease_isReportedOnce_andRetried() {
    Lease lease = await(client("release=async").lock("a").acquireAsync(TTL));
    faults.dropCalls(CallType.RELEASE::equals);
    lease.close();
    advance(Duration.ofSeconds(10));
    assertThat(events).containsExactly("failed");

    faults.clear();
    advance(Duration.ofSeconds(10));
    assertThat(events).containsExactly("failed", "released");
    assertThat(heldInStore()).isZero();
  }

  @Test
  void lossThatOnlyTheStoreKnowsOf_isReportedToListeners() {
    Lease lease = await(client("release=async").lock("a").acquireAsync(TTL));
    storeState.forget(storeState.resources().iterator().next());
    faults.injectNext(CallType.RELEASE, DeliveryFault.delayResponse(ROUND_TRIP));
    lease.close();
    advance(Duration.ofSeconds(1));
    assertThat(events).containsExactly("lost");
  }

  @Test
  void lossFoundByAPartialAndAFullRelease_isReportedOnce() {
    VirtualSession operator = new VirtualSession(time, "memory://" + name, "operator", TTL);
    ResourceId semaphore = new ResourceId(ResourceKind.SEMAPHORE, "s");
    operator.await(
        operator.session.changePermits(
            new PermitsChange(new RequestId("set"), semaphore, PermitsChange.Action.SET, 3)));
    Permits permits = await(client("release=async").semaphore("s").acquireAsync(3, TTL));
    storeState.forget(semaphore);
    faults.delay(ROUND_TRIP);
    permits.release(1);
    permits.close();
    advance(Duration.ofSeconds(1));
    assertThat(events).containsExactly("lost");
  }

  @Test
  void grantThatRacedWithACancellation_isNotCached() {
    Queue<Runnable> callbacks = new ArrayDeque<>();
    LockClient client = connect(network.uri() + "?lockCache=10m", callbacks::add);
    CompletableFuture<Lease> pending = client.lock("a").acquireAsync(TTL);
    advance(ROUND_TRIP);
    assertThat(heldInStore()).isOne();
    assertThat(pending.cancel(false)).isTrue();
    while (!callbacks.isEmpty()) {
      callbacks.remove().run();
    }
    advance(ROUND_TRIP);
    assertThat(heldInStore()).isZero();
  }

  @Test
  void cacheTimeThatEndsDuringAQuery_doesNotMakeTheLockLookHeld() throws Exception {
    DistributedLock lock = client("lockCache=500ms").lock("a");
    cycle(lock);
    advance(Duration.ofMillis(499));
    faults.injectNext(CallType.INSPECT, DeliveryFault.delayResponse(ROUND_TRIP));
    FutureTask<Boolean> locked = new FutureTask<>(lock::isLocked);
    Thread caller = new Thread(locked);
    caller.start();
    Awaitility.await()
        .until(() ->
            faults.count(CallType.INSPECT) == 1 && caller.getState() == Thread.State.TIMED_WAITING);
    advance(ROUND_TRIP.multipliedBy(2));
    assertThat(heldInStore()).isZero();
    assertThat(locked.get()).isFalse();
  }

  @Test
  void readLockWithANote_isNotShownAsCached() {
    await(client("lockCache=500ms").readWriteLock("a").readLock().note("report").acquireAsync(TTL));
    assertThat(storeState.inspect(new ResourceId(ResourceKind.LOCK, "a")).holders())
        .extracting(holder -> holder.party().note())
        .containsExactly("report");
  }

  @Test
  void cacheTime_countsFromTheLastRelease() {
    DistributedLock lock = client("lockCache=500ms").lock("a");
    for (int i = 0; i < 5; i++) {
      cycle(lock);
      advance(Duration.ofMillis(499));
    }
    assertThat(faults.count(CallType.REQUEST)).isOne();
    assertThat(heldInStore()).isOne();
    advance(Duration.ofMillis(2));
    assertThat(heldInStore()).isZero();
  }

  @Test
  void leaseThatOutlastsTheCacheTime_staysHeld() {
    DistributedLock lock = client("lockCache=500ms").lock("a");
    cycle(lock);
    Lease lease = await(lock.acquireAsync(TTL));
    advance(Duration.ofSeconds(2));
    assertThat(lease.isHeld()).isTrue();
    assertThat(heldInStore()).isOne();
    lease.close();
    advance(Duration.ofMillis(501));
    assertThat(heldInStore()).isZero();
  }

  @Test
  void lostNotification_delaysAWaiterUntilTheTimeEnds() {
    cycle(client("lockCache=500ms").lock("a"));
    faults.loseOrDuplicateNotifications(1, 0);
    CompletableFuture<Lease> waiter = remoteLock.acquireAsync(TTL);
    advance(Duration.ofMillis(499));
    assertThat(waiter).isNotDone();
    advance(Duration.ofMillis(2));
    assertThat(waiter).isCompleted();
  }

  @Test
  void lostNotification_doesNotLetABusyClientKeepTheLock() {
    DistributedLock lock = client("lockCache=500ms&release=async").lock("a");
    cycle(lock);
    faults.loseOrDuplicateNotifications(1, 0);
    CompletableFuture<Lease> waiter = remoteLock.acquireAsync(TTL);
    long start = time.nanos();
    advance(Duration.ofMillis(100));
    while (!waiter.isDone()) {
      cycle(lock);
      advance(Duration.ofMillis(100));
    }
    assertThat(waiter).isCompleted();
    assertThat(Duration.ofNanos(time.nanos() - start)).isLessThan(TTL.dividedBy(3).plusMillis(500));
  }

  @Test
  void suspectSession_emptiesTheCache() {
    LockClient client = client("lockCache=10m");
    cycle(client.lock("a"));
    cycle(client.lock("b"));
    // To the client, this looks like a system suspend.
    time.stepWallClock(TTL);
    Lease lease = await(client.lock("a").acquireAsync(TTL));
    advance(ROUND_TRIP);
    assertThat(faults.count(CallType.RELEASE)).isEqualTo(2);
    assertThat(heldInStore()).isOne();
    assertThat(lease.isHeld()).isTrue();
  }

  @Test
  void fullCache_releasesFurtherLocks_andHasRoomAgainLater() {
    LockClient client = client("lockCache=1s&release=async");
    for (int round = 0; round < 2; round++) {
      for (int i = 0; i < 5000; i++) {
        cycle(client.lock("n" + i));
      }
      advance(ROUND_TRIP);
      assertThat(heldInStore()).isEqualTo(4096);
      advance(Duration.ofSeconds(1));
      assertThat(heldInStore()).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "release=later, 'not one of sync, async'",
    "lockCache=500, has no unit",
    "lockCache=2h, 0 to 1h"
  })
  void invalidOption_isRefused(String options, String message) {
    assertThatThrownBy(() -> LockClient.connect("memory://" + name + "?" + options))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  private LockClient client(String options) {
    LockClient client = connect(network.uri() + "?" + options);
    client.addListener(new Recorder());
    return client;
  }

  private LockClient connect(String uri) {
    return connect(uri, time);
  }

  private LockClient connect(String uri, Executor callbackExecutor) {
    return LockClient.builder(uri)
        .sessionTtl(TTL)
        .time(time, time)
        .shutdownHook(false)
        .callbackExecutor(callbackExecutor)
        .lazyConnect(true)
        .connect();
  }

  private int heldInStore() {
    return storeState.resources().stream()
        .mapToInt(lock -> storeState.inspect(lock).holders().size())
        .sum();
  }

  private void cycle(DistributedLock lock) {
    await(lock.acquireAsync(TTL)).close();
  }

  private <T> T await(CompletableFuture<T> future) {
    assertThat(time.runUntil(future::isDone, TTL)).isTrue();
    return future.join();
  }

  private void advance(Duration duration) {
    boolean _ = time.runUntil(() -> false, duration);
  }
}
