package dev.holdfast.verification.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The server-side cost of a timeout or a simple query does not depend on the length of the queue. A
 * timeout has a cost because the client reads the lock's holders to describe them in the exception.
 */
@Tag("full")
class TimeoutCostTest {

  private static final int SHORT_QUEUE = 50;
  private static final int LONG_QUEUE = 250;
  private static final Duration WAIT = Duration.ofMinutes(5);

  @Test
  void redis_commandCount_isIndependentOfQueueLength() throws InterruptedException {
    try (RedisServer server = RedisServer.start();
        RawRedis raw = server.raw()) {
      assertCostIsIndependentOfQueueLength(server.uri(), () -> commands(raw));
    }
  }

  @Test
  void etcd_bytesSent_areIndependentOfQueueLength() throws InterruptedException {
    try (EtcdServer server = EtcdServer.start()) {
      assertCostIsIndependentOfQueueLength(
          server.uri(), () -> server.raw().metric("etcd_network_client_grpc_sent_bytes_total"));
    }
  }

  @Test
  void zooKeeper_requestCount_isIndependentOfQueueLength() throws InterruptedException {
    try (ZooKeeperNode server = ZooKeeperNode.start()) {
      assertCostIsIndependentOfQueueLength(
          server.uri(),
          () ->
              Long.parseLong(server.command("srvr").replaceAll("(?s).*Received: (\\d+).*", "$1")));
    }
  }

  @Test
  void manyTimeoutsOnDistinctNames_omitHolderDetails() throws InterruptedException {
    int names = 1_000;
    try (LockClient holder = connect("memory://timeouts");
        LockClient caller = connect("memory://timeouts")) {
      for (int i = 0; i < names; i++) {
        var _ = holder.lock("name-" + i).acquire();
      }
      long startNanos = System.nanoTime();
      int failuresWithDetails = 0;
      for (int i = 0; i < names; i++) {
        String name = "name-" + i;
        failuresWithDetails +=
            expectNotAcquired(() -> caller.lock(name).acquireAsync(Duration.ZERO)).view().isEmpty()
                ? 0
                : 1;
      }
      long rateLimitWindows = 1 + Duration.ofNanos(System.nanoTime() - startNanos).toMillis() / 250;

      assertThat((long) failuresWithDetails).isBetween(64L, 64 * rateLimitWindows);
    }
  }

  @Test
  void holdersBeyondTheLimit_areReportedAsALowerBound() throws InterruptedException {
    try (EtcdServer server = EtcdServer.start();
        LockClient client = connect(server.uri())) {
      DistributedSemaphore semaphore = client.semaphore("wide");
      semaphore.trySetPermits(260);
      for (int i = 0; i < 260; i++) {
        var _ = semaphore.acquire();
      }

      LockNotAcquiredException failure =
          expectNotAcquired(() -> semaphore.acquireAsync(1, Duration.ZERO));

      assertThat(failure).hasMessageContainingAll("at least 256 are held", "at most 4 waiting");
      assertThat(failure.view().orElseThrow().holders()).hasSize(260);
      assertThat(semaphore.availablePermits()).isZero();
    }
  }

  @Test
  void liveReaderListedAfterManyDeadReaders_isStillReported() throws InterruptedException {
    try (RedisServer server = RedisServer.start();
        RawRedis raw = server.raw();
        LockClient reader = connect(server.uri());
        LockClient caller = connect(server.uri())) {
      var _ = reader.readWriteLock("a").readLock().acquire();
      for (int i = 0; i < QueueHead.LISTED_MAX; i++) {
        raw.command("ZADD", "{hf:0}:h:a", "1", "dead-" + i);
        raw.command("HSET", "{hf:0}:w:a", "dead-" + i, "h gone 1 1 0000000000000 thread");
      }

      assertThat(caller.readWriteLock("a").readLock().isLocked()).isTrue();
      assertThat(caller.readWriteLock("a").readLock().remaining()).isPositive();
    }
  }

  private static long commands(RawRedis raw) {
    return raw.commandStats().values().stream().mapToLong(Long::longValue).sum();
  }

  private static LockClient connect(String uri) {
    return LockClient.builder(uri).sessionTtl(Duration.ofSeconds(40)).connect();
  }

  private static LockNotAcquiredException expectNotAcquired(
      Supplier<CompletableFuture<?>> acquire) {
    Throwable failure = catchThrowableOfType(RuntimeException.class, () -> acquire.get().join());
    assertThat(failure).hasCauseInstanceOf(LockNotAcquiredException.class);
    return (LockNotAcquiredException) Objects.requireNonNull(failure.getCause());
  }

  private static void assertCostIsIndependentOfQueueLength(String uri, LongSupplier counter)
      throws InterruptedException {
    Map<String, Long> shortQueueCosts = costs(uri, SHORT_QUEUE, counter);
    Map<String, Long> longQueueCosts = costs(uri, LONG_QUEUE, counter);

    assertThat(longQueueCosts)
        .allSatisfy((call, cost) ->
            assertThat(cost).as(call).isPositive().isLessThan(shortQueueCosts.get(call) * 5 / 4));
  }

  private static Map<String, Long> costs(String uri, int waiters, LongSupplier counter)
      throws InterruptedException {
    String name = "queue-" + waiters;
    try (LockClient waitersClient = connect(uri);
        LockClient caller = connect(uri)) {
      DistributedSemaphore semaphore = caller.semaphore(name);
      semaphore.trySetPermits(1);
      var unusedPermit = waitersClient.semaphore(name).acquire();
      var unusedLease = waitersClient.fairLock(name).acquire();
      for (int i = 0; i < waiters; i++) {
        var unusedForPermit = waitersClient.semaphore(name).acquireAsync(1, WAIT);
        var unusedForLock = waitersClient.fairLock(name).acquireAsync(WAIT);
      }
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() ->
              semaphore.inspect().queue().size() == waiters
                  && caller.lock(name).inspect().queue().size() == waiters);

      List<LockNotAcquiredException> failures = new ArrayList<>();
      Map<String, Long> costs = new LinkedHashMap<>();
      costs.put("isLocked", cost(counter, () -> assertThat(caller.lock(name).isLocked()).isTrue()));
      costs.put(
          "remaining", cost(counter, () -> assertThat(caller.lock(name).remaining()).isPositive()));
      costs.put(
          "leader", cost(counter, () -> assertThat(caller.election(name).leader()).isPresent()));
      costs.put(
          "availablePermits",
          cost(counter, () -> assertThat(semaphore.availablePermits()).isZero()));
      long timeout =
          cost(
              counter,
              () ->
                  failures.add(expectNotAcquired(() -> semaphore.acquireAsync(1, Duration.ZERO))));
      // Subtract the cost of the request itself, which on etcd reads the whole queue.
      costs.put(
          "holder details for a timeout",
          timeout - cost(counter, () -> assertThat(semaphore.tryAcquire()).isEmpty()));

      LockNotAcquiredException first = failures.get(0);
      assertThat(first).hasMessageContaining("1 is held by ");
      assertThat(first).hasMessageContaining("; " + waiters + " waiting");
      assertThat(first.view().orElseThrow().queue()).hasSize(waiters);
      return costs;
    }
  }

  /**
   * Returns the minimum of four measurements, because renewals and polls inflate some of them. Do
   * not take more: the client may then build the timeout's message from cached holder details, and
   * the measured cost would be zero.
   */
  private static long cost(LongSupplier counter, Runnable call) {
    long minimum = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      long before = counter.getAsLong();
      call.run();
      minimum = Math.min(minimum, counter.getAsLong() - before);
    }
    return minimum;
  }
}
