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
import dev.holdfast.tck.arena.NextRenewal;
import dev.holdfast.testing.process.LiveThreads;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import dev.holdfast.testing.server.RawEtcd.Stored;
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

/** Cases that other stores have tests of their own for, tried on etcd. */
@Tag("slow")
class EtcdCasesTest {

  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final Duration TTL = Duration.ofSeconds(9);
  private static final int NAMES = 300;

  private static EtcdServer server;
  private static RawEtcd raw;

  @BeforeAll
  static void start() {
    server = EtcdServer.start();
    raw = server.raw();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static LockClient client() {
    return LockClient.builder(server.uri()).sessionTtl(TTL).connect();
  }

  private static List<Stored> entries(String name) {
    return raw.keys("hf/lock/" + name + "/");
  }

  @Test
  void c008_closedAtAnyMomentOfARenewal_everyCloseEnds() throws Exception {
    List<String> ofOthers = LiveThreads.named("holdfast-");
    List<CompletableFuture<Void>> closing = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      LockClient client = LockClient.connect(server.uri() + "?ttl=1s");
      client.lock("k" + i).acquire(WAIT);
      long pause = ThreadLocalRandom.current().nextLong(1_200);
      closing.add(
          CompletableFuture.runAsync(
              client::close, CompletableFuture.delayedExecutor(pause, TimeUnit.MILLISECONDS)));
    }
    for (CompletableFuture<Void> one : closing) {
      one.get(WAIT.toSeconds(), TimeUnit.SECONDS);
    }
    await().atMost(WAIT).until(() -> LiveThreads.named("holdfast-"), ofOthers::containsAll);
  }

  /** C011 and C018: to delete the entry is to give the lock to the next. */
  @Test
  void c011_c018_entryDeleted_holderKnowsAtItsNextRenewal_andLeavesTheNextOneAlone()
      throws Exception {
    try (LockClient a = client();
        LockClient b = client()) {
      AtomicInteger told = new AtomicInteger();
      Lease ofA = a.lock("deleted").acquire(WAIT);
      ofA.onLost(told::incrementAndGet);
      Lease other = a.lock("other").acquire(WAIT);
      raw.delete(entries("deleted").get(0).key());
      try (Lease ofB = b.lock("deleted").acquire(Duration.ZERO)) {
        NextRenewal.assertLoses(a, ofA);
        assertThat(ofA.lossReason()).contains(LossReason.STORE_SAID);
        await().atMost(WAIT).until(() -> told.get() == 1);
        assertThatThrownBy(ofA::close).isInstanceOf(LockLostException.class);
        assertThat(ofB.fencingToken()).isGreaterThan(ofA.fencingToken());
        assertThat(ofB.isHeld() && other.isHeld()).isTrue();
        assertThat(entries("deleted")).hasSize(1);
      }
      assertThat(told).hasValue(1);
    }
  }

  @Test
  void c031_clientsOfOneName_excludeEachOther() throws Exception {
    try (LockClient a = LockClient.builder(server.uri()).clientName("same").connect();
        LockClient b = LockClient.builder(server.uri()).clientName("same").connect();
        Lease lease = a.lock("same").acquire(WAIT)) {
      assertThat(b.lock("same").tryLock()).isFalse();
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void c036_firstRequestsAtOneMoment_shareOneLease() throws Exception {
    for (int round = 0; round < 5; round++) {
      Set<Long> before = leases();
      try (LockClient client = client()) {
        List<CompletableFuture<Lease>> all = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
          all.add(client.lock("first" + i).acquireAsync(WAIT).toCompletableFuture());
        }
        for (CompletableFuture<Lease> one : all) {
          one.get(WAIT.toSeconds(), TimeUnit.SECONDS);
        }
        assertThat(leases()).hasSize(before.size() + 1);
        for (CompletableFuture<Lease> one : all) {
          one.join().close();
        }
      }
      assertThat(leases()).isEqualTo(before);
    }
  }

  private static Set<Long> leases() {
    Set<Long> leases = new TreeSet<>();
    Matcher id = Pattern.compile("\"ID\":\"(\\d+)\"").matcher(raw.call("lease/leases", "{}"));
    while (id.find()) {
      leases.add(Long.parseLong(id.group(1)));
    }
    return leases;
  }

  /** C042 and C043: interrupts at any moment, and many of them. */
  @Test
  void c042_c043_interruptedWhileQueueing_noEntryIsLeft() throws Exception {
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
      await().atMost(WAIT).until(() -> entries("i").isEmpty());
      assertThat(b.fairLock("i").tryLock(WAIT)).isTrue();
    }
  }

  private static void lockOnce(DistributedLock lock) {
    try {
      lock.lockInterruptibly();
      lock.unlock();
    } catch (InterruptedException e) {
      // The other of the two ends.
    }
  }

  @Test
  void c068_handover_costsTheSameHoweverManyWait() throws Exception {
    // So long that hardly anybody asks again.
    try (LockClient a = LockClient.connect(server.uri() + "?ttl=5m");
        LockClient b = LockClient.connect(server.uri() + "?ttl=5m")) {
      long few = requestsOf(10, a, b);
      long many = requestsOf(100, a, b);
      System.out.printf("10 waiters cost %d requests, 100 cost %d%n", few, many);
      assertThat(many).isLessThan(4 * 100);
    }
  }

  private static long requestsOf(int waiters, LockClient a, LockClient b) throws Exception {
    Lease first = a.lock("many").acquire(WAIT);
    List<CompletableFuture<Void>> served = new ArrayList<>();
    for (int i = 0; i < waiters; i++) {
      DistributedLock lock = (i % 2 == 0 ? a : b).fairLock("many");
      served.add(lock.acquireAsync(WAIT).toCompletableFuture().thenAccept(Lease::close));
    }
    await().atMost(WAIT).until(() -> entries("many").size() == waiters + 1);
    String txn =
        "grpc_server_started_total{grpc_method=\"Txn\",grpc_service=\"etcdserverpb.KV\","
            + "grpc_type=\"unary\"}";
    long before = raw.metric(txn);
    first.close();
    for (CompletableFuture<Void> one : served) {
      one.get(WAIT.toSeconds(), TimeUnit.SECONDS);
    }
    return raw.metric(txn) - before;
  }

  @Test
  void c077_locksNamedLikeData_leaveItAlone() throws Exception {
    raw.put("order:1", "text", 0);
    raw.put("order:1/part", "text", 0);
    try (LockClient own = client();
        LockClient shared = LockClient.connect(server.uri() + "?layout=concurrency")) {
      own.lock("order:1").run(WAIT, lease -> assertThat(lease.isHeld()).isTrue());
      shared.lock("order:1").run(WAIT, lease -> assertThat(lease.isHeld()).isTrue());
    }
    assertThat(raw.keys("order:1")).extracting(Stored::value).containsExactly("text", "text");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "?layout=concurrency"})
  void c079_manyNames_leaveNoObjectBehind(String layout) throws Exception {
    try (LockClient a = LockClient.connect(server.uri() + layout);
        LockClient b = LockClient.connect(server.uri() + layout)) {
      use(a, b, "warm-up");
      long before = objectsOfOurs();
      for (int i = 0; i < NAMES; i++) {
        use(a, b, "name-" + i);
      }
      await().atMost(WAIT).until(() -> objectsOfOurs() < before + NAMES / 2);
    }
  }

  private static void use(LockClient a, LockClient b, String name) throws Exception {
    try (Lease held = a.lock(name).acquire(WAIT)) {
      assertThat(b.lock(name).tryLock()).isFalse();
      assertThat(held.isHeld()).isTrue();
    }
  }

  private static long objectsOfOurs() throws JMException {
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
  void c146_failingCalls_leaveNeitherEntriesNorLeases() throws Exception {
    Set<Long> before = leases();
    try (LockClient holder = client();
        Lease held = holder.lock("f").acquire(WAIT)) {
      Set<String> ends = new TreeSet<>();
      LockClient failing = client();
      for (int i = 0; i < 100; i++) {
        if (i % 5 == 0) {
          Thread.currentThread().interrupt();
        }
        ends.add(fail(i % 2 == 0 ? failing.fairLock("f") : failing.lock("f")));
      }
      failing.close();
      ends.add(fail(failing.lock("f")));
      assertThat(ends)
          .containsExactly(
              ClientClosedException.class.getSimpleName(), "InterruptedException", "false");
      assertThat(held.isHeld()).isTrue();
      assertThat(entries("f")).hasSize(1);
    }
    assertThat(leases()).isEqualTo(before);
    assertThat(entries("f")).isEmpty();
  }

  private static String fail(DistributedLock lock) {
    try {
      return Boolean.toString(lock.tryLock(Duration.ofMillis(5)));
    } catch (InterruptedException | HoldfastException e) {
      return e.getClass().getSimpleName();
    }
  }
}
