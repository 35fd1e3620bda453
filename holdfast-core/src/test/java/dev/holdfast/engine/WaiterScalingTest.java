package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.engine.session.ManualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the work per waiter does not depend on the number of waiters, by comparing CPU time
 * and allocated bytes.
 */
@Tag("slow")
class WaiterScalingTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final int MANY_WAITERS = 100_000;
  private static final int FEW_WAITERS = 2_000;

  private final String address = "memory://" + UUID.randomUUID();
  private final ManualTime time = new ManualTime();
  private final LockClient client =
      time.configure(LockClient.builder(address)).maxBacklog(2 * MANY_WAITERS).connect();
  private final LockClient other = time.configure(LockClient.builder(address)).connect();

  private final List<CompletableFuture<Lease>> waiters = new ArrayList<>();

  @AfterEach
  void close() {
    cancelWaiters(waiters);
    // close() would wait for the leases that the tests keep.
    time.run(() -> client.shutdown(Duration.ZERO));
    time.run(() -> other.shutdown(Duration.ZERO));
  }

  private void enqueue(DistributedLock lock, int count) {
    for (int i = 0; i < count; i++) {
      waiters.add(lock.acquireAsync(HOUR));
    }
    time.runDueTasks();
  }

  private static void cancelWaiters(List<CompletableFuture<Lease>> futures) {
    // Unlike cancel(), this creates no stack traces, which would outweigh the queue's work.
    RuntimeException cancellation = new RuntimeException();
    futures.forEach(waiter -> waiter.completeExceptionally(cancellation));
  }

  /**
   * Reads a ThreadMXBean counter by reflection, because this Java module does not require {@code
   * java.management} or {@code jdk.management}.
   */
  private static long threadCounter(String getter) {
    try {
      Object threads =
          Class.forName("java.lang.management.ManagementFactory")
              .getMethod("getThreadMXBean")
              .invoke(null);
      return (Long)
          Class.forName("com.sun.management.ThreadMXBean").getMethod(getter).invoke(threads);
    } catch (ReflectiveOperationException missing) {
      throw new IllegalStateException(missing);
    }
  }

  private static long cpuNanos(Runnable work) {
    long before = threadCounter("getCurrentThreadCpuTime");
    work.run();
    return threadCounter("getCurrentThreadCpuTime") - before;
  }

  @Test
  void cancellingNewestWaiters_costsAboutAsMuchAsCancellingOldest() {
    time.get(other.lock("a").acquireAsync());
    enqueue(client.lock("a"), MANY_WAITERS);

    long oldestCpuNanos = cpuNanos(() -> cancelWaiters(waiters.subList(0, FEW_WAITERS)));
    Collections.reverse(waiters);
    long newestCpuNanos = cpuNanos(() -> cancelWaiters(waiters.subList(0, FEW_WAITERS)));
    Collections.reverse(waiters);

    assertThat(client.status().waiting().get(0).waiters())
        .isEqualTo(MANY_WAITERS - 2 * FEW_WAITERS);
    assertThat(newestCpuNanos).isLessThan(5 * oldestCpuNanos);
  }

  @Test
  void pollingTheStore_doesNotVisitTheWaiters() {
    time.get(other.lock("a").acquireAsync());
    enqueue(client.lock("a"), FEW_WAITERS);
    long bytesWithFewWaiters = bytesPerMinute();
    enqueue(client.lock("a"), MANY_WAITERS);

    assertThat(bytesPerMinute()).isLessThan(2 * bytesWithFewWaiters);
  }

  private long bytesPerMinute() {
    long before = threadCounter("getCurrentThreadAllocatedBytes");
    time.advance(Duration.ofMinutes(1));
    return threadCounter("getCurrentThreadAllocatedBytes") - before;
  }
}
