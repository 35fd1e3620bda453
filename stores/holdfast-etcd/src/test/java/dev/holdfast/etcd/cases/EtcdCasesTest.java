package dev.holdfast.etcd.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientClosedException;
import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.tck.fixture.NextRenewal;
import dev.holdfast.testing.process.LiveThreads;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import dev.holdfast.testing.server.RawEtcd.StoredKey;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Known failure modes of lock libraries, tested on etcd. An <i>entry</i> is the etcd key of one
 * holder or waiter in a lock's queue. A {@code Lease} is a held lock, whereas an <i>etcd lease</i>
 * backs a client's session.
 */
@Tag("slow")
class EtcdCasesTest {

  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final Duration TTL = Duration.ofSeconds(9);
  private static final int LOCK_NAME_COUNT = 300;

  private static EtcdServer server;
  private static RawEtcd rawEtcd;

  @BeforeAll
  static void start() {
    server = EtcdServer.start();
    rawEtcd = server.raw();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static LockClient client() {
    return LockClient.builder(server.uri()).sessionTtl(TTL).connect();
  }

  private static List<StoredKey> queueEntries(String name) {
    return rawEtcd.keys("hf/lock/" + name + "/");
  }

  @Test
  void closeAtAnyPointOfARenewal_terminates() throws Exception {
    List<String> threadsBefore = LiveThreads.named("holdfast-");
    List<CompletableFuture<Void>> closing = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      LockClient client = LockClient.connect(server.uri() + "?ttl=1s");
      client.lock("k" + i).acquire(WAIT).close();
      long pause = ThreadLocalRandom.current().nextLong(1_200);
      closing.add(
          CompletableFuture.runAsync(
              client::close, CompletableFuture.delayedExecutor(pause, TimeUnit.MILLISECONDS)));
    }
    for (CompletableFuture<Void> future : closing) {
      future.get(WAIT.toSeconds(), TimeUnit.SECONDS);
    }
    await().atMost(WAIT).until(() -> LiveThreads.named("holdfast-"), threadsBefore::containsAll);
  }

  /**
   * Deleting the holder's entry passes the lock to the next request. The loss reason {@code
   * STORE_SAID} means that the store reported the loss.
   */
  @Test
  void entryDeleted_nextRenewalReportsLoss_andSuccessorIsUnaffected() throws Exception {
    try (LockClient a = client();
        LockClient b = client()) {
      AtomicInteger lossCallbacks = new AtomicInteger();
      Lease leaseA = a.lock("deleted").acquire(WAIT);
      leaseA.onLost(lossCallbacks::incrementAndGet);
      Lease other = a.lock("other").acquire(WAIT);
      rawEtcd.delete(queueEntries("deleted").get(0).key());
      try (Lease leaseB = b.lock("deleted").acquire(Duration.ZERO)) {
        NextRenewal.assertDetectsLoss(a, leaseA);
        assertThat(leaseA.lossReason()).contains(LossReason.STORE_SAID);
        await().atMost(WAIT).until(() -> lossCallbacks.get() == 1);
        assertThatThrownBy(leaseA::close).isInstanceOf(LockLostException.class);
        assertThat(leaseB.fencingToken()).isGreaterThan(leaseA.fencingToken());
        assertThat(leaseB.isHeld() && other.isHeld()).isTrue();
        assertThat(queueEntries("deleted")).hasSize(1);
      }
      assertThat(lossCallbacks).hasValue(1);
    }
  }

  @Test
  void clientsWithTheSameName_excludeEachOther() throws Exception {
    try (LockClient a = LockClient.builder(server.uri()).clientName("same").connect();
        LockClient b = LockClient.builder(server.uri()).clientName("same").connect();
        Lease lease = a.lock("same").acquire(WAIT)) {
      assertThat(b.lock("same").tryLock()).isFalse();
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void concurrentFirstRequests_shareOneEtcdLease() throws Exception {
    for (int round = 0; round < 5; round++) {
      Set<Long> before = etcdLeaseIds();
      try (LockClient client = client()) {
        List<CompletableFuture<Lease>> all = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
          all.add(client.lock("first" + i).acquireAsync(WAIT).toCompletableFuture());
        }
        for (CompletableFuture<Lease> future : all) {
          future.get(WAIT.toSeconds(), TimeUnit.SECONDS);
        }
        assertThat(etcdLeaseIds()).hasSize(before.size() + 1);
        for (CompletableFuture<Lease> future : all) {
          future.join().close();
        }
      }
      assertThat(etcdLeaseIds()).isEqualTo(before);
    }
  }

  private static Set<Long> etcdLeaseIds() {
    Set<Long> leases = new TreeSet<>();
    Matcher id = Pattern.compile("\"ID\":\"(\\d+)\"").matcher(rawEtcd.call("lease/leases", "{}"));
    while (id.find()) {
      leases.add(Long.parseLong(id.group(1)));
    }
    return leases;
  }

  /** Interrupts at random moments, sometimes repeatedly. */
  @Test
  void interruptedWhileQueueing_noEntryIsLeft() throws Exception {
    try (LockClient a = client();
        LockClient b = client()) {
      for (int round = 0; round < 100; round++) {
        DistributedLock lock = round % 2 == 0 ? a.lock("i") : a.fairLock("i");
        Thread thread = new Thread(() -> lockOnce(lock));
        thread.start();
        TimeUnit.NANOSECONDS.sleep(ThreadLocalRandom.current().nextInt(5_000_000));
        for (int i = 0; i <= round % 3 * 10; i++) {
          thread.interrupt();
        }
        thread.join(WAIT.toMillis());
        assertThat(thread.isAlive()).isFalse();
      }
      await().atMost(WAIT).until(() -> queueEntries("i").isEmpty());
      assertThat(b.fairLock("i").tryLock(WAIT)).isTrue();
    }
  }

  private static void lockOnce(DistributedLock lock) {
    try {
      lock.lockInterruptibly();
      lock.unlock();
    } catch (InterruptedException e) {
      // The interrupt may arrive before or after the lock is acquired; both outcomes are valid.
    }
  }

  @Test
  void handoffCost_isIndependentOfQueueLength() throws Exception {
    // The long TTL keeps polling negligible.
    try (LockClient a = LockClient.connect(server.uri() + "?ttl=5m");
        LockClient b = LockClient.connect(server.uri() + "?ttl=5m")) {
      long costOfTenWaiters = countHandoffRequests(10, a, b);
      long costOfHundredWaiters = countHandoffRequests(100, a, b);
      System.out.printf(
          "10 waiters cost %d requests, 100 cost %d%n", costOfTenWaiters, costOfHundredWaiters);
      assertThat(costOfHundredWaiters).isLessThan(4 * 100);
    }
  }

  private static long countHandoffRequests(int waiters, LockClient a, LockClient b)
      throws Exception {
    Lease first = a.lock("many").acquire(WAIT);
    List<CompletableFuture<Void>> handoffs = new ArrayList<>();
    for (int i = 0; i < waiters; i++) {
      DistributedLock lock = (i % 2 == 0 ? a : b).fairLock("many");
      handoffs.add(lock.acquireAsync(WAIT).toCompletableFuture().thenAccept(Lease::close));
    }
    await().atMost(WAIT).until(() -> queueEntries("many").size() == waiters + 1);
    String transactionMetric =
        "grpc_server_started_total{grpc_method=\"Txn\",grpc_service=\"etcdserverpb.KV\","
            + "grpc_type=\"unary\"}";
    long before = rawEtcd.metric(transactionMetric);
    first.close();
    for (CompletableFuture<Void> future : handoffs) {
      future.get(WAIT.toSeconds(), TimeUnit.SECONDS);
    }
    return rawEtcd.metric(transactionMetric) - before;
  }

  @Test
  void lockNamedLikeAnExistingKey_leavesThatKeyIntact() throws Exception {
    rawEtcd.put("order:1", "text", 0);
    rawEtcd.put("order:1/part", "text", 0);
    try (LockClient defaultClient = client();
        LockClient concurrencyClient = LockClient.connect(server.uri() + "?layout=concurrency")) {
      defaultClient.lock("order:1").run(WAIT, lease -> assertThat(lease.isHeld()).isTrue());
      concurrencyClient.lock("order:1").run(WAIT, lease -> assertThat(lease.isHeld()).isTrue());
    }
    assertThat(rawEtcd.keys("order:1"))
        .extracting(StoredKey::value)
        .containsExactly("text", "text");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "?layout=concurrency"})
  void manyLockNames_leakNoObjects(String layout) throws Exception {
    try (LockClient a = LockClient.connect(server.uri() + layout);
        LockClient b = LockClient.connect(server.uri() + layout)) {
      contendOnce(a, b, "warm-up");
      long before = countHoldfastObjects();
      for (int i = 0; i < LOCK_NAME_COUNT; i++) {
        contendOnce(a, b, "name-" + i);
      }
      await().atMost(WAIT).until(() -> countHoldfastObjects() < before + LOCK_NAME_COUNT / 2);
    }
  }

  private static void contendOnce(LockClient a, LockClient b, String name) throws Exception {
    try (Lease held = a.lock(name).acquire(WAIT)) {
      assertThat(b.lock(name).tryLock()).isFalse();
      assertThat(held.isHeld()).isTrue();
    }
  }

  private static long countHoldfastObjects() throws JMException {
    String histogram =
        (String)
            ManagementFactory.getPlatformMBeanServer()
                .invoke(
                    new ObjectName("com.sun.management:type=DiagnosticCommand"),
                    "gcClassHistogram",
                    new Object[] {null},
                    new String[] {String[].class.getName()});
    return histogram
        .lines()
        .filter(line -> line.contains("dev.holdfast."))
        .mapToLong(line -> Long.parseLong(line.strip().split("\\s+", -1)[1]))
        .sum();
  }

  @Test
  void failingCalls_leaveNeitherEntriesNorLeases() throws Exception {
    Set<Long> before = etcdLeaseIds();
    try (LockClient holder = client();
        Lease held = holder.lock("f").acquire(WAIT)) {
      Set<String> outcomes = new TreeSet<>();
      LockClient failing = client();
      for (int i = 0; i < 100; i++) {
        if (i % 5 == 0) {
          Thread.currentThread().interrupt();
        }
        outcomes.add(tryLockOutcome(i % 2 == 0 ? failing.fairLock("f") : failing.lock("f")));
      }
      failing.close();
      outcomes.add(tryLockOutcome(failing.lock("f")));
      assertThat(outcomes)
          .containsExactly(
              ClientClosedException.class.getSimpleName(), "InterruptedException", "false");
      assertThat(held.isHeld()).isTrue();
      assertThat(queueEntries("f")).hasSize(1);
    }
    assertThat(etcdLeaseIds()).isEqualTo(before);
    assertThat(queueEntries("f")).isEmpty();
  }

  private static String tryLockOutcome(DistributedLock lock) {
    try {
      return Boolean.toString(lock.tryLock(Duration.ofMillis(5)));
    } catch (InterruptedException | HoldfastException e) {
      return e.getClass().getSimpleName();
    }
  }
}
