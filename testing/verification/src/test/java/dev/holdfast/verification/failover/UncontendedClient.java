package dev.holdfast.verification.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockFailure;
import dev.holdfast.LockView;
import dev.holdfast.verification.scenario.RedisFixture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A client that holds one lock throughout, and keeps requesting locks that no other client uses.
 * These free locks must never be reported as busy, regardless of the errors that the servers
 * return.
 */
final class UncontendedClient implements AutoCloseable {

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration PAUSE = Duration.ofMillis(10);

  private final LockClient client;
  private final DistributedLock lock;
  private final Lease longHeldLease;
  private final Thread requester = new Thread(this::requestFreeLocks, "steady");
  private final AtomicInteger acquired = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();
  private final AtomicInteger reportedBusy = new AtomicInteger();
  private volatile boolean stopped;

  /** Connects, acquires the long-held lock and starts the requests. */
  UncontendedClient(String uri, String name) throws InterruptedException {
    this.client = LockClient.builder(uri).clientName("steady").connect();
    this.lock = client.lock(name);
    this.longHeldLease = lock.acquire(CONNECT_TIMEOUT);
    requester.start();
  }

  private void requestFreeLocks() {
    for (int i = 0; !stopped; i++) {
      DistributedLock freeLock = client.lock(lock.name() + "-alone-" + i);
      try {
        if (freeLock.tryLock()) {
          acquired.incrementAndGet();
          freeLock.unlock();
        } else {
          reportedBusy.incrementAndGet();
        }
      } catch (RuntimeException failure) {
        if (!(failure instanceof LockFailure)) {
          throw failure;
        }
        failures.incrementAndGet();
      }
      RedisFixture.sleep(PAUSE);
    }
  }

  /**
   * Checks that no free lock was reported as busy, and that the long-held lock is either still held
   * in the store or reported as lost.
   */
  void stopAndVerify() throws InterruptedException {
    stopped = true;
    requester.join();
    System.out.printf(
        "uncontended: %d acquired, %d failed, %d refused; held all the time: %s%n",
        acquired.get(), failures.get(), reportedBusy.get(), longHeldLease.isHeld());
    assertThat(reportedBusy).hasValue(0);
    assertThat(acquired.get()).isPositive();
    if (longHeldLease.isHeld()) {
      await()
          .atMost(CONNECT_TIMEOUT)
          .until(() -> client.status().sessions().stream().allMatch(session -> session.attached()));
      List<LockView.Holder> holders = lock.inspect().holders();
      assertThat(holders).hasSize(1);
      assertThat(holders.get(0).fencingToken()).isEqualTo(longHeldLease.fencingToken());
    } else {
      assertThat(longHeldLease.lossReason()).isPresent();
    }
  }

  @Override
  public void close() {
    stopped = true;
    client.close();
  }
}
