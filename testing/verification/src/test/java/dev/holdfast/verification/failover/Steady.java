package dev.holdfast.verification.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockFailure;
import dev.holdfast.LockView;
import dev.holdfast.verification.scenario.Scene;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * C070: a client that holds one lock all the time, and asks for locks which nobody else wants. None
 * of those may ever be said to be busy, whatever the servers answer.
 */
final class Steady implements AutoCloseable {

  private static final Duration CONNECTED = Duration.ofSeconds(20);

  private static final Duration PAUSE = Duration.ofMillis(10);

  private final LockClient client;
  private final DistributedLock lock;
  private final Lease held;
  private final Thread asking = new Thread(this::ask, "steady");
  private final AtomicInteger taken = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();
  private final AtomicInteger refusals = new AtomicInteger();
  private volatile boolean over;

  /** Begins. */
  Steady(String uri, String name) throws InterruptedException {
    this.client = LockClient.builder(uri).clientName("steady").connect();
    this.lock = client.lock(name);
    this.held = lock.acquire(CONNECTED);
    asking.start();
  }

  private void ask() {
    for (int i = 0; !over; i++) {
      DistributedLock mine = client.lock(lock.name() + "-alone-" + i);
      try {
        if (mine.tryLock()) {
          taken.incrementAndGet();
          mine.unlock();
        } else {
          refusals.incrementAndGet();
        }
      } catch (RuntimeException failure) {
        if (!(failure instanceof LockFailure)) {
          throw failure;
        }
        failures.incrementAndGet();
      }
      Scene.pass(PAUSE);
    }
  }

  /** The lock was kept, as the store says too; or its loss is told. */
  void assertSound() throws InterruptedException {
    over = true;
    asking.join();
    System.out.printf(
        "asked alone: %d taken, %d failed, %d refused; held all the time: %s%n",
        taken.get(), failures.get(), refusals.get(), held.isHeld());
    assertThat(refusals).hasValue(0);
    assertThat(taken.get()).isPositive();
    if (held.isHeld()) {
      await()
          .atMost(CONNECTED)
          .until(() -> client.status().sessions().stream().allMatch(session -> session.attached()));
      List<LockView.Holder> holders = lock.inspect().holders();
      assertThat(holders).hasSize(1);
      assertThat(holders.get(0).fencingToken()).isEqualTo(held.fencingToken());
    } else {
      assertThat(held.lossReason()).isPresent();
    }
  }

  @Override
  public void close() {
    over = true;
    client.close();
  }
}
