package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that callbacks that block indefinitely do not stall the client. */
@Tag("slow")
class CallbackThreadsTest {

  private static final String ADDRESS = "memory://CallbackThreadsTest";

  /**
   * Long enough that no renewal is late on a busy machine. A late renewal would lose the session
   * and stop the renewals that the tests wait for.
   */
  private static final Duration TTL = Duration.ofSeconds(5);

  /**
   * Two renewals show that the timer keeps running after it reports the first renewal to a blocked
   * listener.
   */
  private static final int RENEWALS = 2;

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final CountDownLatch testEnded = new CountDownLatch(1);
  private final AtomicInteger renewals = new AtomicInteger();
  private final LockClient otherClient = LockClient.connect(ADDRESS);

  /** Blocks in its callbacks until the test ends. */
  private final class BlockingListener implements LockListener {
    @Override
    public void onAcquire(LockKind kind, String name, AcquireOutcome outcome, Duration waited) {
      block();
    }

    @Override
    public void onRenewal(boolean success, Duration took) {
      block();
    }
  }

  private final class CountingListener implements LockListener {
    @Override
    public void onRenewal(boolean success, Duration took) {
      renewals.incrementAndGet();
    }
  }

  private void block() {
    try {
      testEnded.await();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private LockClient client(String name) {
    return LockClient.builder(ADDRESS)
        .sessionTtl(TTL)
        .clientName(name)
        .listener(new BlockingListener())
        .listener(new CountingListener())
        .connect();
  }

  private LockClient client(String name, Executor executor) {
    return LockClient.builder(ADDRESS)
        .sessionTtl(TTL)
        .clientName(name)
        .callbackExecutor(executor)
        .listener(new BlockingListener())
        .listener(new CountingListener())
        .connect();
  }

  private static long callbackThreadCount(String client) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("holdfast-callback-" + client + "-"))
        .count();
  }

  private void awaitRenewals(int count) {
    int before = renewals.get();
    await().atMost(TIMEOUT).until(() -> renewals.get() >= before + count);
  }

  @AfterEach
  void unblockCallbacks() {
    testEnded.countDown();
    otherClient.close();
  }

  @Test
  void inlineExecutor_blockingListener_doesNotStallTheClient() throws Exception {
    try (LockClient client = client("inline", Runnable::run)) {
      DistributedLock lock = client.lock("k");
      try (Lease lease = lock.acquire(TIMEOUT)) {
        awaitRenewals(RENEWALS);
        assertThat(lease.isHeld()).isTrue();
      }
      assertThat(otherClient.lock("k").tryLock()).isTrue();
      otherClient.lock("k").unlock();
    }
  }

  @Test
  void inlineExecutor_blockingDependentAction_doesNotStallTheClient() throws Exception {
    try (LockClient client = client("inline-future", Runnable::run)) {
      Lease otherLease = otherClient.lock("a").acquire(TIMEOUT);
      CompletableFuture<String> thread = new CompletableFuture<>();
      CompletableFuture<Void> done =
          client
              .lock("a")
              .acquireAsync(TIMEOUT)
              .thenAccept(lease -> {
                thread.complete(Thread.currentThread().getName());
                block();
                lease.close();
              });
      otherLease.close();
      assertThat(thread.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
          .startsWith("holdfast-callback-inline-future-");
      awaitRenewals(RENEWALS);
      assertThat(otherClient.lock("a").tryLock()).as("held by the dependent action").isFalse();
      client.lock("b").acquire(TIMEOUT).close();
      testEnded.countDown();
      done.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  @Test
  void blockingOnLostCallback_doesNotDelayOtherCallbacks() throws Exception {
    try (LockClient client = client("losses", Runnable::run)) {
      DistributedLock lock = client.lock("k").leaseTime(Duration.ofMillis(50));
      CountDownLatch secondCallbackRan = new CountDownLatch(1);
      Lease lease = lock.acquire(TIMEOUT);
      lease.onLost(this::block);
      lease.onLost(secondCallbackRan::countDown);
      assertThat(secondCallbackRan.await(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).isTrue();
    }
  }

  @Test
  void blockingListener_occupiesOneThread_regardlessOfEventCount() throws Exception {
    try (LockClient client = client("pool")) {
      DistributedLock lock = client.lock("k");
      for (int i = 0; i < 2_000; i++) {
        lock.acquire(TIMEOUT).close();
      }
      awaitRenewals(1);
      // One blocked thread, and a few for the other listener, rather than one per event.
      assertThat(callbackThreadCount("pool")).isBetween(1L, 100L);
    }
  }

  @Test
  void executorThatBlocksInExecute_doesNotStallTheClient() throws Exception {
    try (LockClient client = client("blocking-executor", task -> block())) {
      CompletableFuture<Boolean> locked =
          CompletableFuture.supplyAsync(() -> client.lock("k").tryLock());
      try {
        assertThat(locked).succeedsWithin(TIMEOUT).isEqualTo(true);
      } finally {
        testEnded.countDown();
        client.shutdown(Duration.ZERO);
      }
    }
  }

  @Test
  void burstOfBrieflyBlockingCallbacks_usesFewThreads() {
    try (LockClient client = LockClient.builder(ADDRESS).clientName("burst").connect()) {
      Set<Thread> threads = ConcurrentHashMap.newKeySet();
      CompletableFuture<?>[] jobs = new CompletableFuture<?>[3_000];
      for (int i = 0; i < jobs.length; i++) {
        jobs[i] =
            client
                .lock("burst-" + i)
                .acquireAsync(TIMEOUT)
                .thenAccept(lease -> {
                  threads.add(Thread.currentThread());
                  // Simulates the round trip to a remote store.
                  LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
                  lease.close();
                });
      }

      assertThat(CompletableFuture.allOf(jobs)).succeedsWithin(TIMEOUT.multipliedBy(3));
      assertThat(threads.size()).isLessThan(jobs.length / 6);
    }
  }

  @Test
  void close_doesNotWaitForCallbacks_andLeaksNoThread() throws Exception {
    LockClient client = client("closing");
    client.lock("k").acquire(TIMEOUT).close();
    await().atMost(TIMEOUT).until(() -> callbackThreadCount("closing") > 0);
    client.close();
    testEnded.countDown();
    await().atMost(Duration.ofSeconds(5)).until(() -> callbackThreadCount("closing") == 0);
  }
}
