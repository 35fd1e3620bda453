package dev.holdfast.tck.fault;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the minimum hold when the store is slow, fails, or does not support it. A minimum hold
 * ({@code atLeast}) keeps a lock held for a given time, even if it is released earlier.
 */
class MinimumHoldFaultTest {

  private static final Duration SHORT = Duration.ofMillis(200);
  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final Duration HOUR = Duration.ofHours(1);

  private final String uri = "memory://hold-" + UUID.randomUUID();
  private final FaultyNetwork network = FaultyNetwork.to(uri, Faults.scriptedOnly());
  private final LockClient client = LockClient.connect(network.uri());
  private final LockClient other = LockClient.connect(uri);
  private final DistributedLock jobLock = client.lock("a").atLeast(HOUR);

  @AfterEach
  void close() {
    client.close();
    other.close();
    network.close();
  }

  @Test
  void interruptWhileStoringTheMinimumHold_removesIt() throws Exception {
    Thread caller = Thread.currentThread();
    onNthMinimumHoldCall(1, caller::interrupt);
    assertThatThrownBy(jobLock::lockInterruptibly).isInstanceOf(InterruptedException.class);
    assertThat(jobLock.getHoldCount()).isZero();
    // The client must remove the minimum hold from the store before it closes its session.
    client.close();
    other.lock("a").acquire(WAIT).close();
  }

  @Test
  void multiLockCancelledWhileStoringMinimumHolds_removesThem() throws Exception {
    Lease busy = other.lock("a").acquire(WAIT);
    CompletableFuture<Lease> both =
        client.multiLock(jobLock, client.lock("b")).atLeast(HOUR).acquireAsync(WAIT);
    onNthMinimumHoldCall(2, () -> both.cancel(false));
    busy.close();
    await("the cancellation").until(both::isCancelled);
    other.multiLock(other.lock("a"), other.lock("b")).acquire(WAIT).close();
  }

  private void onNthMinimumHoldCall(int nth, Runnable action) {
    AtomicInteger calls = new AtomicInteger();
    network.faults().delay(Duration.ofMillis(20));
    network
        .faults()
        .dropCalls(call -> {
          if (call == CallType.SET_MINIMUM_HOLD && calls.incrementAndGet() == nth) {
            action.run();
          }
          return false;
        });
  }

  @Test
  void storeWithoutMinimumHolds_clientDelaysTheRelease() throws Exception {
    network.store().lacksMinimumHolds = true;
    long start = System.nanoTime();
    jobLock.atLeast(SHORT).acquire(WAIT).close();
    jobLock.atLeast(Duration.ZERO).acquire(WAIT).close();
    assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(SHORT);
  }

  @Test
  void storeWithoutMinimumHolds_shutdownReleasesImmediately() throws Exception {
    network.store().lacksMinimumHolds = true;
    jobLock.acquire(WAIT).close();
    assertThat(other.lock("a").tryLock()).isFalse();
    client.shutdown(HOUR);
    assertThat(other.lock("a").tryLock()).isTrue();
  }
}
