package dev.holdfast.verification.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A lock name that is no longer in use takes no memory in the client or in Redis, however it was
 * used. With {@code -Dnames=1000000} the test takes a few minutes.
 */
@Timeout(480)
@Tag("full")
class ManyNamesTest {

  private static final int NAMES = Integer.getInteger("names", 250_000);
  private static final int MAX_IN_FLIGHT = 256;

  /**
   * In each group of this many names, one request is refused, one lease expires and one lock is
   * only queried. The rest are acquired and released.
   */
  private static final int PATTERN_LENGTH = 10;

  /** A leak of one map entry per name would exceed this limit. */
  private static final long MAX_HEAP_GROWTH_BYTES = 4L * 1024 * 1024;

  private static final Duration LONG = Duration.ofSeconds(30);

  @Test
  void manyNames_leaveNothing() throws Exception {
    try (RedisServer server = RedisServer.start();
        RawRedis raw = server.raw();
        LockClient client = LockClient.connect(server.uri());
        LockClient holder = LockClient.connect(server.uri())) {
      useNames(client, holder, "warm-up-", 20_000);
      long before = usedHeap();
      useNames(client, holder, "name-", NAMES);
      await("the end of the last lease times")
          .atMost(LONG)
          .untilAsserted(() -> assertThat(LeftoverKeys.of(raw)).isEmpty());
      assertThat(usedHeap() - before).as("heap growth in bytes").isLessThan(MAX_HEAP_GROWTH_BYTES);
    }
  }

  private static void useNames(LockClient client, LockClient holder, String prefix, int count)
      throws Exception {
    Semaphore inFlight = new Semaphore(MAX_IN_FLIGHT);
    Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    for (int i = 0; i < count; i++) {
      assertThat(inFlight.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
      DistributedLock lock = client.lock(prefix + i);
      CompletionStage<?> result =
          switch (i % PATTERN_LENGTH) {
            case 0 -> requestWhileHeld(lock, holder);
            case 1 -> lock.leaseTime(Duration.ofMillis(100)).acquireAsync(LONG);
            case 2 -> CompletableFuture.completedFuture(lock.isHeldByCurrentThread());
            default -> lock.acquireAsync(LONG).thenAccept(Lease::close);
          };
      var _ =
          result.whenComplete((done, failure) -> {
            if (failure != null) {
              failures.add(failure);
            }
            inFlight.release();
          });
    }
    assertThat(inFlight.tryAcquire(MAX_IN_FLIGHT, 1, TimeUnit.MINUTES)).isTrue();
    assertThat(failures).isEmpty();
  }

  /** Requests the lock while another client holds it, and expects a refusal. */
  private static CompletionStage<Void> requestWhileHeld(DistributedLock lock, LockClient holder) {
    return holder
        .lock(lock.name())
        .acquireAsync(LONG)
        .thenCompose(held ->
            lock.acquireAsync(Duration.ZERO)
                .handle((lease, refusal) -> {
                  held.close();
                  return refusal != null;
                })
                .thenAccept(refused -> assertThat(refused).isTrue()));
  }

  private static long usedHeap() {
    Runtime runtime = Runtime.getRuntime();
    long minimum = Long.MAX_VALUE;
    for (int i = 0; i < 5; i++) {
      System.gc();
      minimum = Math.min(minimum, runtime.totalMemory() - runtime.freeMemory());
    }
    return minimum;
  }
}
