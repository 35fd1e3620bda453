package dev.holdfast.tck.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.Permits;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.tck.fault.CallType;
import dev.holdfast.tck.fault.DeliveryFault;
import dev.holdfast.tck.fault.Faults;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests releases that start shortly before the lease time ends, and reach the store after it. */
class LateReleaseTest {

  private static final Duration LEASE_TIME = Duration.ofSeconds(5);
  private static final Duration DELAY = Duration.ofSeconds(1);

  enum Way {
    UNLOCK,
    FORCE_UNLOCK,
    CLOSE,
    CLOSE_ASYNC,
    READ_UNLOCK,
    DOWNGRADE,
    MULTI_UNLOCK,
    MULTI_CLOSE,
    ALL_PERMITS,
    SOME_PERMITS
  }

  private final VirtualTime time = new VirtualTime(7);
  private final String name = "late-release-" + UUID.randomUUID();
  private final MemorySpaceView storeState = MemorySpaceView.open(name, time);
  private final FaultyNetwork network = FaultyNetwork.to("memory://" + name, Faults.scriptedOnly());
  private final LockClient client =
      LockClient.builder(network.uri())
          .time(time, time)
          .shutdownHook(false)
          .callbackExecutor(time)
          .lazyConnect(true)
          .connect();
  private final DistributedLock lock = client.lock("a").leaseTime(LEASE_TIME);
  // Makes the blocking calls, while the test's thread runs the clock.
  private final ExecutorService holder = Executors.newSingleThreadExecutor();

  @AfterEach
  void close() {
    holder.shutdownNow();
    network.close();
    storeState.close();
  }

  @ParameterizedTest
  @EnumSource
  void leaseTimeEndsWhileTheReleaseIsInFlight_succeeds(Way way) throws Exception {
    Runnable release = call(() -> acquire(way));
    time.advance(LEASE_TIME.minusMillis(200));

    Future<?> released = startDelayed(release);
    time.advance(DELAY.multipliedBy(2));

    runUntil(released::isDone);
    released.get();
  }

  @Test
  void permitsThatWereKept_reportTheirExpiry() throws Exception {
    Permits permits = call(this::acquirePermits);
    time.advance(LEASE_TIME.minusMillis(200));
    Future<?> released = startDelayed(() -> permits.release(1));
    time.advance(DELAY.multipliedBy(2));
    runUntil(released::isDone);

    assertThatThrownBy(() -> call(Executors.callable(permits::close)))
        .hasCauseInstanceOf(LockLostException.class);
  }

  @Test
  void storeStaysSilent_reportsAnUnknownOutcomeAfterTheUsualWait() throws Exception {
    Lease lease = call(lock::acquire);
    time.advance(LEASE_TIME.minusMillis(200));
    network.store().disconnect();

    Future<?> closed = lease.closeAsync();
    time.advance(Duration.ofSeconds(2));
    assertThat(closed).isNotDone();
    time.advance(Duration.ofSeconds(2));

    assertThatThrownBy(closed::get)
        .cause()
        .isInstanceOf(ReleaseUnknownException.class)
        .hasMessageContaining("its lease time");
  }

  /** Returns the release. */
  private Runnable acquire(Way way) throws InterruptedException {
    DistributedReadWriteLock readWrite = client.readWriteLock("a");
    DistributedLock multi =
        client.multiLock(client.lock("a"), client.lock("b")).leaseTime(LEASE_TIME);
    return switch (way) {
      case UNLOCK -> locked(lock)::unlock;
      case FORCE_UNLOCK -> {
        locked(lock);
        yield () -> assertThat(lock.forceUnlock()).isTrue();
      }
      case CLOSE -> lock.acquire()::close;
      case CLOSE_ASYNC -> {
        Lease lease = lock.acquire();
        yield () -> lease.closeAsync().join();
      }
      case READ_UNLOCK -> locked(readWrite.readLock().leaseTime(LEASE_TIME))::unlock;
      case DOWNGRADE -> {
        DistributedLock writeLock = locked(readWrite.writeLock().leaseTime(LEASE_TIME));
        locked(readWrite.readLock());
        yield writeLock::unlock;
      }
      case MULTI_UNLOCK -> locked(multi)::unlock;
      case MULTI_CLOSE -> multi.acquire()::close;
      case ALL_PERMITS -> acquirePermits()::close;
      case SOME_PERMITS -> {
        Permits permits = acquirePermits();
        yield () -> permits.release(1);
      }
    };
  }

  private static DistributedLock locked(DistributedLock lock) {
    lock.lock();
    return lock;
  }

  private Permits acquirePermits() throws InterruptedException {
    DistributedSemaphore semaphore = client.semaphore("s");
    assertThat(semaphore.trySetPermits(2)).isTrue();
    return semaphore.leaseTime(LEASE_TIME).acquire(2);
  }

  /** Delays the next full and the next partial release. Returns once all calls are sent. */
  private Future<?> startDelayed(Runnable release) {
    Faults faults = network.faults();
    faults.injectNext(CallType.RELEASE, DeliveryFault.delayRequest(DELAY));
    faults.injectNext(CallType.SHRINK, DeliveryFault.delayRequest(DELAY));
    int leases = client.status().held().size();
    Future<?> released = holder.submit(release);
    runUntil(() -> faults.count(CallType.RELEASE) + faults.count(CallType.SHRINK) >= leases);
    return released;
  }

  private <T> T call(Callable<T> call) throws Exception {
    Future<T> result = holder.submit(call);
    runUntil(result::isDone);
    return result.get();
  }

  /** Runs the tasks that are due, without advancing the clock. */
  private void runUntil(BooleanSupplier condition) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          time.advance(Duration.ZERO);
          return condition.getAsBoolean();
        });
  }
}
