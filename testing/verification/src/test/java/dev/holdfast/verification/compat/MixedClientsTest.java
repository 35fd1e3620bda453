package dev.holdfast.verification.compat;

import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockView.Holder;
import dev.holdfast.Permits;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A client of the last release and a current one share a store, as in a rolling upgrade. */
@Tag("slow")
class MixedClientsTest {

  enum Store {
    REDIS,
    PLAIN,
    REDLOCK,
    ETCD
  }

  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** The TTL puts the fallback poll beyond the patience, so that a missed notification fails. */
  private static final String OPTIONS = "?ttl=10m&timeout=30s&connectTimeout=1m";

  private static final List<RedisServer> REDIS = new ArrayList<>();
  private static EtcdServer etcd;

  private final String name = UUID.randomUUID().toString();
  private final List<LockClient> clients = new ArrayList<>();
  private LockClient a;
  private LockClient b;
  private LockClient current;

  @BeforeAll
  static void start() {
    for (int node = 0; node < 3; node++) {
      REDIS.add(RedisServer.start());
    }
  }

  @AfterAll
  static void stop() {
    REDIS.forEach(RedisServer::close);
    if (etcd != null) {
      etcd.close();
    }
  }

  @AfterEach
  void disconnect() {
    clients.forEach(LockClient::close);
  }

  static Stream<Arguments> allStores() {
    return bothWays(Store.values());
  }

  static Stream<Arguments> storesWithQueues() {
    return bothWays(Store.REDIS, Store.ETCD);
  }

  private static Stream<Arguments> bothWays(Store... stores) {
    return Stream.of(stores)
        .flatMap(store -> Stream.of(Version.values()).map(first -> Arguments.of(store, first)));
  }

  @Test
  void releasedClient_seesOnlyItsOwnClassesAndScripts() throws Exception {
    ClassLoader loader = Version.RELEASED.load(LockClient.class).getClassLoader();
    for (String file :
        List.of("dev/holdfast/LockClient.class", "dev/holdfast/redis/script/take-plain-2.lua")) {
      assertThat(loader.resources(file))
          .containsExactly(Release.classes().resolve(file).toUri().toURL());
    }
  }

  @ParameterizedTest
  @MethodSource("allStores")
  void lock_excludes_andIsHandedOffWithRisingTokens(Store store, Version first) throws Exception {
    connect(store, first);
    Lease held = a.lock(name).acquire(PATIENCE);
    for (DistributedLock next :
        List.of(b.lock(name), a.lock(name).leaseTime(Duration.ofMinutes(5)), b.lock(name))) {
      awaitWaiters(store, 0);
      assertThat(next.isLocked()).isTrue();
      held = handOff(store, held, next);
    }
    held.close();
    assertThat(a.lock(name).isLocked()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void contendedLock_hasOneHolderAtATime(Store store) throws Exception {
    connect(store, Version.RELEASED);
    AtomicLong lastToken = new AtomicLong();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<Future<?>> workers = new ArrayList<>();
      for (LockClient client : List.of(a, b, a, b)) {
        workers.add(threads.submit(() -> contend(client.lock(name), lastToken)));
      }
      for (Future<?> worker : workers) {
        get(worker);
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private static Void contend(DistributedLock lock, AtomicLong lastToken) throws Exception {
    for (int round = 0; round < 25; round++) {
      try (Lease lease = lock.acquire(PATIENCE)) {
        assertThat(lastToken.getAndSet(lease.fencingToken())).isLessThan(lease.fencingToken());
        // A round trip, during which a second holder would replace the token.
        assertThat(lock.isLocked()).isTrue();
        assertThat(lastToken).hasValue(lease.fencingToken());
      }
    }
    return null;
  }

  @ParameterizedTest
  @MethodSource("storesWithQueues")
  void readersShare_andWritersExclude(Store store, Version first) throws Exception {
    connect(store, first);
    DistributedReadWriteLock ofA = a.readWriteLock(name);
    DistributedReadWriteLock ofB = b.readWriteLock(name);
    Lease reader = ofA.readLock().acquire(PATIENCE);
    ofB.readLock().acquire(ZERO).close();
    Lease writer = handOff(store, reader, ofB.writeLock());
    handOff(store, writer, ofA.readLock()).close();
  }

  @ParameterizedTest
  @MethodSource("storesWithQueues")
  void semaphore_sharesPermits_whileTheirNumberChanges(Store store, Version first)
      throws Exception {
    connect(store, first);
    DistributedSemaphore ofA = a.semaphore(name);
    DistributedSemaphore ofB = b.semaphore(name);
    assertThat(ofA.trySetPermits(3)).isTrue();
    assertThat(ofB.trySetPermits(9)).isFalse();
    Permits heldByA = ofA.acquire(2, PATIENCE);
    assertThat(ofB.availablePermits()).isEqualTo(1);
    assertThat(ofB.tryAcquire(2)).isEmpty();

    Future<Permits> waiting = ofB.acquireAsync(2);
    awaitWaiters(store, 1);
    assertThat(ofA.addPermits(1)).isEqualTo(4);
    Permits heldByB = get(waiting);

    assertThat(ofA.addPermits(-2)).isEqualTo(2);
    heldByA.release();
    assertThat(heldByB.isHeld()).isTrue();
    assertThat(ofA.tryAcquire()).isEmpty();
    assertThat(ofB.tryAcquire()).isEmpty();

    waiting = ofA.acquireAsync(1);
    awaitWaiters(store, 1);
    heldByB.release(1);
    get(waiting).release();
    heldByB.release();
    assertThat(ofB.addPermits(3)).isEqualTo(5);
    assertThat(ofA.availablePermits()).isEqualTo(5);
    assertThat(ofB.delete()).isTrue();
    assertThat(ofA.trySetPermits(1)).isTrue();
  }

  @ParameterizedTest
  @MethodSource("storesWithQueues")
  void latch_isCountedDownByBoth_andWakesTheOther(Store store, Version first) throws Exception {
    connect(store, first);
    DistributedCountDownLatch ofA = a.countDownLatch(name);
    DistributedCountDownLatch ofB = b.countDownLatch(name);
    assertThat(ofA.trySetCount(2)).isTrue();
    assertThat(ofB.trySetCount(9)).isFalse();
    Future<Void> waiting = ofB.awaitAsync();
    ofB.countDown();
    assertThat(ofA.getCount()).isEqualTo(1);
    assertThat(waiting).isNotDone();
    ofA.countDown();
    get(waiting);
    assertThat(ofB.trySetCount(4)).isTrue();
    assertThat(ofA.getCount()).isEqualTo(4);
  }

  @ParameterizedTest
  @MethodSource("storesWithQueues")
  void storedState_outlivesTheClientThatWroteIt(Store store, Version first) throws Exception {
    long token;
    try (LockClient before = first.connect(uri(store));
        Lease lease = before.lock(name).acquire(PATIENCE)) {
      token = lease.fencingToken();
      assertThat(before.semaphore(name + "-permits").trySetPermits(7)).isTrue();
      assertThat(before.countDownLatch(name + "-latch").trySetCount(5)).isTrue();
    }
    try (LockClient after = first.other().connect(uri(store));
        Lease lease = after.lock(name).acquire(ZERO)) {
      assertThat(lease.fencingToken()).isGreaterThan(token);
      assertThat(after.semaphore(name + "-permits").availablePermits()).isEqualTo(7);
      assertThat(after.countDownLatch(name + "-latch").getCount()).isEqualTo(5);
    }
  }

  @ParameterizedTest
  @EnumSource
  void minimumHold_delaysAReleasedWaiter_afterItsClientClosed(Store store) throws Exception {
    connect(store, Version.CURRENT);
    Duration minimum = Duration.ofSeconds(2);
    long start = System.nanoTime();
    a.lock(name).atLeast(minimum).acquire(PATIENCE);
    Future<Lease> waiting = b.lock(name).acquireAsync(PATIENCE);
    awaitWaiters(store, 1);
    a.close();
    get(waiting).close();
    assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(minimum);
  }

  @ParameterizedTest
  @EnumSource(names = {"REDIS", "ETCD"})
  void minimumHold_outlivesAKillInMidJob_untilItIsRevoked(Store store) throws Exception {
    connect(store, Version.RELEASED);
    Lease first = a.lock(name).fair().acquire(PATIENCE);
    String uri = uri(store).replace("ttl=10m", "ttl=" + JobProcess.TTL.toSeconds() + "s");
    Future<Lease> waiting;
    try (LineProcess job = ChildJvm.of(JobProcess.class, uri, name).withClassArchive().start()) {
      await().atMost(PATIENCE.multipliedBy(3)).until(() -> waiters(store) == 1);
      waiting = a.lock(name).fair().acquireAsync(Duration.ofMinutes(5));
      awaitWaiters(store, 2);
      first.close();
      job.await("ready", PATIENCE);
      assertThat(a.lock(name).isLocked()).isTrue();
      job.kill();
    }
    // Succeeds once the killed process's session has expired.
    a.lock(name + JobProcess.OUTLASTED).acquire(PATIENCE).close();
    assertThat(a.lock(name).tryAcquire(ZERO)).isEmpty();
    assertThat(a.lock(name).remaining()).isGreaterThan(Duration.ofDays(399));
    assertThat(waiting).isNotDone();

    Holder hold = current.lock(name).inspect().holders().get(0);
    assertThat(hold.minimumHoldOnly()).isTrue();
    assertThat(current.revoke(name, hold.fencingToken(), RevokeMode.LEASE, ZERO))
        .isEqualTo(RevokeOutcome.RELEASED);
    try (Lease next = get(waiting)) {
      assertThat(next.fencingToken()).isGreaterThan(hold.fencingToken());
    }
  }

  private Lease handOff(Store store, Lease held, DistributedLock next) throws Exception {
    assertThat(next.tryAcquire(ZERO)).isEmpty();
    Future<Lease> waiting = next.acquireAsync();
    awaitWaiters(store, 1);
    assertThat(waiting).isNotDone();
    long token = held.fencingToken();
    held.close();
    Lease lease = get(waiting);
    assertThat(lease.fencingToken()).isGreaterThan(token);
    return lease;
  }

  private void awaitWaiters(Store store, long count) {
    await().atMost(PATIENCE).pollDelay(ZERO).until(() -> waiters(store) == count);
  }

  private long waiters(Store store) {
    if (store == Store.REDIS || store == Store.ETCD) {
      return current.inspect(name).stream().mapToLong(view -> view.queue().size()).sum();
    }
    try (RawRedis raw = REDIS.get(0).raw()) {
      return (Long) ((List<?>) raw.command("PUBSUB", "NUMSUB", "holdfast:free:" + name)).get(1);
    }
  }

  private void connect(Store store, Version first) throws Exception {
    a = first.connect(uri(store));
    clients.add(a);
    b = first.other().connect(uri(store));
    clients.add(b);
    current = first == Version.CURRENT ? a : b;
  }

  private static String uri(Store store) {
    if (store == Store.ETCD && etcd == null) {
      etcd = EtcdServer.start();
    }
    List<String> nodes = REDIS.stream().map(node -> node.host() + ":" + node.port()).toList();
    return switch (store) {
      case REDIS -> "redis://" + nodes.get(0) + OPTIONS;
      case PLAIN -> "redis-plain://" + nodes.get(0) + OPTIONS;
      case REDLOCK ->
          "redlock://" + String.join(",", nodes) + OPTIONS + "&longestTtl=0s&nodeTimeout=10s";
      case ETCD -> "etcd://" + etcd.hostAndPort() + OPTIONS;
    };
  }

  private static <T> T get(Future<T> future) throws Exception {
    return future.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }
}
