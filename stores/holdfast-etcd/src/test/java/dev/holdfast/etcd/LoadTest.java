package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Long queues, stalls and slow links. */
@Tag("slow")
class LoadTest {
  private static final Duration WAIT = Duration.ofMinutes(2);

  private record Cost(long requests, long bytes) {}

  private final EtcdServer server = EtcdServer.start();
  private final RawEtcd raw = server.raw();
  private final TcpProxy proxy = TcpProxy.ofBytes("127.0.0.1", server.port());
  private final AtomicLong bytes = new AtomicLong();
  private final Deque<LockClient> clients = new ArrayDeque<>();
  private volatile long nanosPerByte;

  LoadTest() {
    proxy.rewriteChunks(chunk -> {
      bytes.addAndGet(chunk.length);
      LockSupport.parkNanos(chunk.length * nanosPerByte);
      return chunk;
    });
  }

  @AfterEach
  void stop() {
    nanosPerByte = 0;
    try (server;
        proxy) {
      clients.forEach(each -> each.shutdown(Duration.ZERO));
    }
  }

  private LockClient client(int port, String options) {
    clients.push(LockClient.connect("etcd://127.0.0.1:" + port + "?connectTimeout=1m&" + options));
    return clients.getFirst();
  }

  private LockClient clientWithLongTimeouts(int port) {
    return client(port, "ttl=5m&timeout=10s");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fourTimesTheWaiters_costAboutFourTimesAsMuch(boolean cancelled) throws Exception {
    Cost small = costOfWaiting(300, cancelled);
    Cost large = costOfWaiting(1200, cancelled);
    assertThat(large.requests()).isLessThan(6 * small.requests()).isLessThan(1200 * 6);
    // Each request reads 32 entries, about 6 kB, if it is sent before the watch has shown that the
    // queue is long. How many are depends on scheduling. Whole queues would take over 100 MB.
    assertThat(large.bytes()).isLessThan(1200 * 10_000);
  }

  private Cost costOfWaiting(int count, boolean cancelled) throws Exception {
    String name = "s" + count;
    Permits held = acquireAllPermits(name);
    DistributedSemaphore semaphore = clientWithLongTimeouts(proxy.port()).semaphore(name);
    long requestsBefore = transactionCount();
    bytes.set(0);
    List<CompletableFuture<Permits>> waits = listOf(count, i -> semaphore.acquireAsync(1, WAIT));
    awaitEntries(name, 1 + count);
    if (cancelled) {
      waits.forEach(wait -> wait.cancel(false));
      awaitEntries(name, 1);
    }
    held.close();
    if (!cancelled) {
      assertThat(allOf(listOf(count, i -> waits.get(i).thenAcceptAsync(Permits::close))))
          .succeedsWithin(WAIT);
    }
    awaitEntries(name, 0);
    return new Cost(transactionCount() - requestsBefore, bytes.get());
  }

  @Test
  void cancellingRequestsWithUnknownOutcome_doesNotReadTheQueue() throws Exception {
    acquireAllPermits("s");
    DistributedSemaphore semaphore = client(proxy.port(), "ttl=5m&timeout=1s").semaphore("s");
    List<CompletableFuture<Permits>> waiting = listOf(1000, i -> semaphore.acquireAsync(1, WAIT));
    awaitEntries("s", 1 + 1000);
    bytes.set(0);
    proxy.blackHole(Direction.TO_CLIENT);
    List<CompletableFuture<Permits>> inDoubt = listOf(100, i -> semaphore.acquireAsync(1, WAIT));
    Waits.await("a request in doubt").atMost(WAIT).until(() -> entries("s") > 1 + 1000);
    inDoubt.forEach(wait -> wait.cancel(false));
    Thread.sleep(1500);
    proxy.heal();
    awaitEntries("s", 1 + 1000);
    assertThat(waiting).noneMatch(CompletableFuture::isDone);
    assertThat(bytes.get()).isLessThan(1_000_000);
  }

  @Test
  void deletedWaiters_areEnqueuedAgain() throws Exception {
    acquireAllPermits("s");
    DistributedSemaphore semaphore = clientWithLongTimeouts(server.port()).semaphore("s");
    List<CompletableFuture<Permits>> waits = listOf(100, i -> semaphore.acquireAsync(1, WAIT));
    awaitEntries("s", 1 + 100);
    List<RawEtcd.StoredKey> queue = raw.keys("hf/semaphore/s/");
    String session = queue.get(50).key().substring(0, queue.get(50).key().lastIndexOf('.'));
    raw.delete(session + ".1");
    awaitEntries("s", 1 + 100);
    assertThat(waits).noneMatch(CompletableFuture::isDone);
  }

  /**
   * Each release makes the waiting client read a queue. These reads are triggered by watches, so
   * the lock engine's limit on calls in flight does not apply to them.
   */
  @Test
  @Tag("full")
  void manyHandoffsOverSlowLink_doNotStarveRenewals() throws Exception {
    LockClient holderClient = clientWithLongTimeouts(server.port());
    List<CompletableFuture<Lease>> held =
        listOf(1500, i -> holderClient.lock("k" + i).acquireAsync(WAIT));
    assertThat(allOf(held)).succeedsWithin(WAIT);
    LockClient waiterClient = client(proxy.port(), "ttl=15s");
    Lease unrelatedLease = waiterClient.lock("bystander").acquire(WAIT);
    List<CompletableFuture<Lease>> waits =
        listOf(1500, i -> waiterClient.lock("k" + i).acquireAsync(WAIT));
    Waits.await("all watches")
        .atMost(WAIT)
        .until(() -> raw.metric("etcd_debugging_mvcc_watcher_total") >= 1500);
    long requestsBefore = transactionCount();
    // At most 50 kB per second.
    nanosPerByte = 20_000;
    held.forEach(lease -> {
      var _ = lease.join().closeAsync();
    });
    holderClient.close();
    assertThat(allOf(waits)).succeedsWithin(WAIT);
    assertThat(unrelatedLease.isHeld()).isTrue();
    assertThat(transactionCount() - requestsBefore).isLessThan(1500 * 8);
  }

  private Permits acquireAllPermits(String name) throws InterruptedException {
    DistributedSemaphore semaphore = clientWithLongTimeouts(server.port()).semaphore(name);
    semaphore.trySetPermits(4);
    return semaphore.acquire(4, WAIT);
  }

  private int entries(String semaphore) {
    return raw.keys("hf/semaphore/" + semaphore + "/").size() - 1;
  }

  private void awaitEntries(String semaphore, int count) {
    Waits.await(count + " entries")
        .atMost(WAIT)
        .pollInterval(Duration.ofMillis(200))
        .until(() -> entries(semaphore) == count);
  }

  private long transactionCount() {
    return raw.metric(
        "grpc_server_started_total{grpc_method=\"Txn\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}");
  }

  private static <T> List<T> listOf(int count, IntFunction<T> each) {
    return IntStream.range(0, count).mapToObj(each).toList();
  }

  private static CompletableFuture<Void> allOf(List<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }
}
