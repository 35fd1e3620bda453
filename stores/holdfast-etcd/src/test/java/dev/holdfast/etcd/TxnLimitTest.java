package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a server with a low {@code --max-txn-ops}, its limit on operations per transaction. Each
 * new client has to discover the limit.
 */
@Tag("slow")
class TxnLimitTest {

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final int COUNT_ABOVE_LIMIT = 20;

  private static EtcdServer server;

  private final LockClient client = connect();
  private final LockClient other = connect();

  private static LockClient connect() {
    return LockClient.connect(server.uri() + "?ttl=9s&timeout=20s&connectTimeout=30s");
  }

  @BeforeAll
  static void start() {
    server = EtcdServer.startWith("--max-txn-ops=8");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @AfterEach
  void disconnect() {
    client.close();
    other.close();
  }

  private static List<String> names(String prefix) {
    return IntStream.range(0, COUNT_ABOVE_LIMIT).mapToObj(i -> prefix + i).toList();
  }

  @Test
  void deletedKeyAmongManyHeldLocks_isReportedLost() throws Exception {
    try (LogCapture warnings = LogCapture.warningsOf("dev.holdfast.etcd")) {
      List<Lease> leases = new ArrayList<>();
      for (String name : names("held")) {
        leases.add(client.lock(name).acquire(WAIT));
      }
      Lease deleted = leases.remove(13);
      server.raw().delete("hf/lock/held13/");

      await().atMost(WAIT).until(() -> !deleted.isHeld());

      assertThat(leases).allMatch(Lease::isHeld);
      warnings.awaitMessageWith(":" + server.port(), "--max-txn-ops");
    }
  }

  @Test
  void multiLock_acquiresAllOrNothing() throws Exception {
    var all = client.multiLock(names("multi").stream().map(client::lock).toList());
    Lease last = other.lock("multi9").acquire(WAIT);
    assertThat(all.tryAcquire(Duration.ZERO)).isEmpty();
    assertThat(server.raw().keys("hf/lock/multi")).hasSize(1);
    last.close();

    assertThat(all.acquire(WAIT).isHeld()).isTrue();
    assertThat(server.raw().keys("hf/lock/multi")).hasSize(COUNT_ABOVE_LIMIT);
  }

  @Test
  void latches_areListed() {
    names("latch").forEach(name -> client.countDownLatch(name).trySetCount(1));
    client.countDownLatch("latch0").countDown();

    assertThat(client.list("latch*")).hasSize(COUNT_ABOVE_LIMIT - 1);
  }

  @Test
  void semaphore_grantsAndRefusesMoreWaitersThanTxnLimit() throws Exception {
    client.semaphore("p").trySetPermits(2 * COUNT_ABOVE_LIMIT);
    Permits all = client.semaphore("p").acquire(2 * COUNT_ABOVE_LIMIT);
    var requests =
        IntStream.range(0, 2 * COUNT_ABOVE_LIMIT)
            .mapToObj(i ->
                other.semaphore("p").acquireAsync(2, WAIT.multipliedBy(3)).toCompletableFuture())
            .toList();
    await()
        .atMost(WAIT)
        .until(() -> server.raw().keys("hf/semaphore/p/").size() == 2 * COUNT_ABOVE_LIMIT + 2);
    all.close();
    await()
        .atMost(WAIT)
        .until(() -> requests.stream().filter(Future::isDone).count() == COUNT_ABOVE_LIMIT);

    assertThat(client.semaphore("p").addPermits(1 - 2 * COUNT_ABOVE_LIMIT)).isEqualTo(1);

    await().atMost(WAIT).until(() -> requests.stream().allMatch(Future::isDone));
    assertThat(requests)
        .filteredOn(CompletableFuture::isCompletedExceptionally)
        .hasSize(COUNT_ABOVE_LIMIT);
  }
}
