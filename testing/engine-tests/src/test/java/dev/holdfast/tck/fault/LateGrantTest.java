package dev.holdfast.tck.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests late grants: the store grants a lock immediately, but its response takes longer than the
 * lease time, so the lease has expired when it arrives.
 */
class LateGrantTest {

  private static final Duration LEASE_TIME = Duration.ofSeconds(1);
  private static final Duration RESPONSE_DELAY = Duration.ofMillis(1_300);
  private static final Duration LONG = Duration.ofSeconds(20);

  private final VirtualTime time = new VirtualTime(7);
  private final String name = "late-grant-" + UUID.randomUUID();
  private final MemorySpaceView storeState = MemorySpaceView.open(name, time);
  private final FaultyNetwork network = FaultyNetwork.to("memory://" + name, Faults.scriptedOnly());
  private final LockClient client =
      LockClient.builder(network.uri())
          .sessionTtl(Duration.ofSeconds(30))
          .time(time, time)
          .shutdownHook(false)
          .callbackExecutor(time)
          .lazyConnect(true)
          .connect();
  private final DistributedLock lock = client.lock("k").leaseTime(LEASE_TIME);

  enum Primitive {
    LOCK,
    FAIR,
    READ,
    PERMITS,
    MULTI_LOCK
  }

  private CompletableFuture<?> acquire(Primitive primitive, Duration wait) {
    return switch (primitive) {
      case LOCK -> lock.acquireAsync(wait);
      case FAIR -> lock.fair().acquireAsync(wait);
      case READ -> client.readWriteLock("k").readLock().leaseTime(LEASE_TIME).acquireAsync(wait);
      case PERMITS -> client.semaphore("s").leaseTime(LEASE_TIME).acquireAsync(1, wait);
      case MULTI_LOCK ->
          client.multiLock(lock, client.lock("l")).leaseTime(LEASE_TIME).acquireAsync(wait);
    };
  }

  @BeforeEach
  void openSession() {
    CompletableFuture<Boolean> permitsSet = CompletableFuture.supplyAsync(this::setPermits);
    await().until(() -> time.runUntil(permitsSet::isDone, Duration.ZERO));
    assertThat(permitsSet.join()).isTrue();
  }

  private boolean setPermits() {
    return client.semaphore("s").trySetPermits(1);
  }

  @AfterEach
  void close() {
    assertThat(network.store().violations()).isEmpty();
    network.close();
    storeState.close();
  }

  private void delayResponses(int times) {
    for (int i = 0; i < times; i++) {
      network.faults().injectNext(CallType.REQUEST, DeliveryFault.delayResponse(RESPONSE_DELAY));
      network
          .faults()
          .injectNext(CallType.REQUEST_TOGETHER, DeliveryFault.delayResponse(RESPONSE_DELAY));
    }
  }

  private void assertNotAcquired(CompletableFuture<?> pending) {
    assertThat(time.runUntil(pending::isDone, LONG)).isTrue();
    assertThat(pending)
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withCauseInstanceOf(LockNotAcquiredException.class);
    time.advance(RESPONSE_DELAY);
    assertThat(network.store().isIdle()).isTrue();
    assertThat(client.status().held()).isEmpty();
  }

  private void assertAcquired(CompletableFuture<?> pending) {
    assertThat(time.runUntil(pending::isDone, RESPONSE_DELAY.multipliedBy(2))).isTrue();
    assertThat(pending).succeedsWithin(Duration.ZERO);
    assertThat(client.status().held())
        .isNotEmpty()
        .allMatch(held -> held.remaining().compareTo(LEASE_TIME.dividedBy(2)) > 0);
    time.advance(LEASE_TIME);
    assertThat(client.status().held()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void lateGrant_withZeroWait_isRequestedAgain(Primitive primitive) {
    delayResponses(1);
    assertAcquired(acquire(primitive, Duration.ZERO));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1000})
  void lateGrant_ofALockThatIsBusyByThen_isNotAcquired(int waitMillis) {
    delayResponses(1);
    CompletableFuture<?> pending = acquire(Primitive.FAIR, Duration.ofMillis(waitMillis));
    time.advance(LEASE_TIME.plusMillis(100));
    CompletableFuture<Lease> rival = client.lock("k").fair().acquireAsync(LONG);

    assertThat(time.runUntil(pending::isDone, LONG)).isTrue();
    assertThat(rival).isCompleted();
    var _ = rival.join().closeAsync();
    assertNotAcquired(pending);
  }

  /**
   * Excludes the multi-lock: if it may wait, it starts its lease time only once all its locks are
   * held, so its grant is never late.
   */
  @ParameterizedTest
  @EnumSource(mode = Mode.EXCLUDE, names = "MULTI_LOCK")
  void lateGrant_afterTheWaitTimedOut_isRequestedAgain(Primitive primitive) {
    delayResponses(1);
    assertAcquired(acquire(primitive, LEASE_TIME));
  }

  @Test
  void tryLock_doesNotReportAFreeLockAsBusy() throws Exception {
    delayResponses(1);
    FutureTask<Boolean> tryLockResult =
        new FutureTask<>(() -> lock.tryLock(Duration.ZERO, LEASE_TIME));
    Thread caller = new Thread(tryLockResult);
    caller.start();
    await().until(() -> caller.getState() == Thread.State.TIMED_WAITING);
    time.advance(RESPONSE_DELAY);
    assertThat(tryLockResult.get()).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void lateGrant_withWaitTimeLeft_isRetried_andAcquiredAlthoughTheStoreStaysSlow(
      Primitive primitive) {
    delayResponses(100);
    assertAcquired(acquire(primitive, LONG));
  }

  @Test
  void localWaiterWithTimeLeft_acquiresAfterTheFirst() {
    delayResponses(1);
    CompletableFuture<Lease> shortWait = lock.acquireAsync(LEASE_TIME);
    CompletableFuture<Lease> longWait = lock.acquireAsync(LONG);
    assertThat(time.runUntil(longWait::isDone, LONG)).isTrue();
    assertThat(longWait.join().isHeld()).isTrue();
    assertThat(shortWait.join().isHeld()).isFalse();
  }
}
