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
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.LockView.Holder;
import dev.holdfast.Permits;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.spi.Token;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.Release;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.SharedServers;
import dev.holdfast.testing.server.ZooKeeperNode;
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

/** A client of the last release and a current client share a store, as in a rolling upgrade. */
@Tag("slow")
class MixedClientsTest implements UsesReleases {

  enum Store {
    REDIS,
    PLAIN,
    REDLOCK,
    REDISSON_LAYOUT,
    ETCD,
    CONCURRENCY_LAYOUT,
    ZOOKEEPER,
    CURATOR_LAYOUT,
    POSTGRESQL,
    MARIADB
  }

  private static final Duration WAIT = Duration.ofSeconds(30);

  /**
   * Waiters also poll, at an interval derived from the TTL. This TTL makes the interval exceed
   * {@link #WAIT}, so that a missed notification fails the test.
   */
  private static final String OPTIONS = "?ttl=10m&timeout=30s&connectTimeout=1m";

  /**
   * The cache time exceeds {@link #WAIT}, so only a notification can release a cached lock in time.
   */
  private static final String CACHING_OPTIONS = "&release=async&lockCache=10m";

  private static final List<RedisServer> REDIS = new ArrayList<>();
  private static final SharedServers DATABASES = new SharedServers(DatabaseServer::start);
  private static EtcdServer etcd;
  private static ZooKeeperNode zooKeeper;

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
    DATABASES.close();
    if (etcd != null) {
      etcd.close();
    }
    if (zooKeeper != null) {
      zooKeeper.close();
    }
  }

  @AfterEach
  void disconnect() {
    clients.forEach(LockClient::close);
  }

  static Stream<Arguments> allStores() {
    return pairs(Store.values());
  }

  static Stream<Arguments> storesWithEveryPrimitive() {
    return pairs(Store.REDIS, Store.ETCD, Store.ZOOKEEPER, Store.POSTGRESQL, Store.MARIADB);
  }

  static Stream<Arguments> minimumHolds() {
    return allStores().filter(MixedClientsTest::checksMinimumHolds);
  }

  /**
   * The stores that keep a minimum hold after its client crashes, and that let an operator revoke
   * it.
   */
  static Stream<Arguments> storedMinimumHolds() {
    return storesWithEveryPrimitive().filter(MixedClientsTest::checksMinimumHolds);
  }

  /** Only a full run has the current version as the holder. */
  private static boolean checksMinimumHolds(Arguments pair) {
    return pair.get()[1] == Version.RELEASED || Depth.isFull();
  }

  /** Both clients of a contended lock do the same, so their order does not matter. */
  static Stream<Arguments> contenders() {
    return allStores().filter(pair -> Depth.isSearch() || pair.get()[2].equals(Version.CURRENT));
  }

  private static Stream<Arguments> pairs(Store... stores) {
    return Version.pairsOn(List.of(stores));
  }

  @Test
  void clientOfTheRelease_seesOnlyItsOwnClassesAndScripts() throws Exception {
    ClassLoader loader = Version.RELEASED.load(LockClient.class).getClassLoader();
    for (String file :
        List.of("dev/holdfast/LockClient.class", "dev/holdfast/redis/script/take-plain-2.lua")) {
      assertThat(loader.resources(file))
          .containsExactly(Releases.classes(Release.last()).resolve(file).toUri().toURL());
    }
  }

  @ParameterizedTest
  @MethodSource("allStores")
  void lock_excludes_andIsHandedOffWithRisingTokens(Store store, Version first, Version second)
      throws Exception {
    connect(store, first, second);
    Lease held = a.lock(name).acquire(WAIT);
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
  @MethodSource("contenders")
  void contendedLock_hasOneHolderAtATime(Store store, Version first, Version second)
      throws Exception {
    connect(store, first, second);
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
      try (Lease lease = lock.acquire(WAIT)) {
        assertThat(lastToken.getAndSet(lease.fencingToken())).isLessThan(lease.fencingToken());
        // Spend a round trip holding the lock. A concurrent holder would overwrite lastToken
        // meanwhile.
        assertThat(lock.isLocked()).isTrue();
        assertThat(lastToken).hasValue(lease.fencingToken());
      }
    }
    return null;
  }

  @ParameterizedTest
  @MethodSource("storesWithEveryPrimitive")
  void readersShare_andWritersExclude(Store store, Version first, Version second) throws Exception {
    connect(store, first, second);
    DistributedReadWriteLock viaA = a.readWriteLock(name);
    DistributedReadWriteLock viaB = b.readWriteLock(name);
    Lease reader = viaA.readLock().acquire(WAIT);
    viaB.readLock().acquire(ZERO).close();
    Lease writer = handOff(store, reader, viaB.writeLock());
    handOff(store, writer, viaA.readLock()).close();
  }

  @ParameterizedTest
  @EnumSource(names = {"REDIS", "ETCD", "ZOOKEEPER", "POSTGRESQL"})
  @CiCases({"REDIS", "POSTGRESQL"})
  void cachedLock_isHandedOffToAnOlderClient_andBack(Store store) throws Exception {
    connect(store, Version.RELEASED, Version.CURRENT);
    DistributedLock olderLock = a.lock(name);
    DistributedLock caching = connectCachingClient(store).lock(name);
    for (DistributedLock waiter : List.of(olderLock, olderLock.fair())) {
      long cachedToken = awaitCacheHit(caching);
      assertThat(waiter.tryAcquire(ZERO)).isEmpty();
      Lease held = waiter.acquire(WAIT);
      assertThat(held.fencingToken()).isGreaterThan(cachedToken);
      handOff(store, held, caching).close();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"REDIS", "ETCD", "ZOOKEEPER", "POSTGRESQL"})
  void cachedReadLocks_admitAnOlderClientsReader_andAreReleasedForItsWriter(Store store)
      throws Exception {
    connect(store, Version.RELEASED, Version.CURRENT);
    DistributedReadWriteLock olderLock = a.readWriteLock(name);
    DistributedLock caching = connectCachingClient(store).readWriteLock(name).readLock();
    awaitCacheHit(caching);
    // Every caching client must be notified of the writer, not only the first.
    long cachedToken = awaitCacheHit(connectCachingClient(store).readWriteLock(name).readLock());
    olderLock.readLock().acquire(ZERO).close();
    Lease writer = olderLock.writeLock().acquire(WAIT);
    assertThat(writer.fencingToken()).isGreaterThan(cachedToken);
    handOff(store, writer, caching).close();
  }

  private LockClient connectCachingClient(Store store) {
    LockClient client = LockClient.connect(uri(store) + CACHING_OPTIONS);
    clients.add(client);
    return client;
  }

  /** Acquires and releases until an acquisition is a cache hit, and returns its token. */
  private static long awaitCacheHit(DistributedLock lock) {
    return await()
        .atMost(WAIT)
        .pollDelay(ZERO)
        .until(() -> lock.call(WAIT, Lease::fencingToken), MixedClientsTest::isReusedGrant);
  }

  private static boolean isReusedGrant(long token) {
    return token > Token.of(Token.sequence(token), 0);
  }

  @ParameterizedTest
  @MethodSource("storesWithEveryPrimitive")
  void semaphore_sharesPermits_whileTheirNumberChanges(Store store, Version first, Version second)
      throws Exception {
    connect(store, first, second);
    DistributedSemaphore viaA = a.semaphore(name);
    DistributedSemaphore viaB = b.semaphore(name);
    assertThat(viaA.trySetPermits(3)).isTrue();
    assertThat(viaB.trySetPermits(9)).isFalse();
    Permits heldByA = viaA.acquire(2, WAIT);
    assertThat(viaB.availablePermits()).isEqualTo(1);
    assertThat(viaB.tryAcquire(2)).isEmpty();

    Future<Permits> waiting = viaB.acquireAsync(2);
    awaitWaiters(store, 1);
    assertThat(viaA.addPermits(1)).isEqualTo(4);
    Permits heldByB = get(waiting);

    assertThat(viaA.addPermits(-2)).isEqualTo(2);
    heldByA.release();
    assertThat(heldByB.isHeld()).isTrue();
    assertThat(viaA.tryAcquire()).isEmpty();
    assertThat(viaB.tryAcquire()).isEmpty();

    waiting = viaA.acquireAsync(1);
    awaitWaiters(store, 1);
    heldByB.release(1);
    get(waiting).release();
    heldByB.release();
    assertThat(viaB.addPermits(3)).isEqualTo(5);
    assertThat(viaA.availablePermits()).isEqualTo(5);
    assertThat(viaB.delete()).isTrue();
    assertThat(viaA.trySetPermits(1)).isTrue();
  }

  @ParameterizedTest
  @MethodSource("storesWithEveryPrimitive")
  void latch_isCountedDownByBoth_andWakesTheOther(Store store, Version first, Version second)
      throws Exception {
    connect(store, first, second);
    DistributedCountDownLatch viaA = a.countDownLatch(name);
    DistributedCountDownLatch viaB = b.countDownLatch(name);
    assertThat(viaA.trySetCount(2)).isTrue();
    assertThat(viaB.trySetCount(9)).isFalse();
    Future<Void> waiting = viaB.awaitAsync();
    viaB.countDown();
    assertThat(viaA.getCount()).isEqualTo(1);
    assertThat(waiting).isNotDone();
    viaA.countDown();
    get(waiting);
    assertThat(viaB.trySetCount(4)).isTrue();
    assertThat(viaA.getCount()).isEqualTo(4);
  }

  @ParameterizedTest
  @MethodSource("storesWithEveryPrimitive")
  void storedState_outlivesTheClientThatWroteIt(Store store, Version first, Version second)
      throws Exception {
    long token;
    try (LockClient before = first.connect(uri(store));
        Lease lease = before.lock(name).acquire(WAIT)) {
      token = lease.fencingToken();
      assertThat(before.semaphore(name + "-permits").trySetPermits(7)).isTrue();
      assertThat(before.countDownLatch(name + "-latch").trySetCount(5)).isTrue();
    }
    try (LockClient after = second.connect(uri(store));
        Lease lease = after.lock(name).acquire(ZERO)) {
      assertThat(lease.fencingToken()).isGreaterThan(token);
      assertThat(after.semaphore(name + "-permits").availablePermits()).isEqualTo(7);
      assertThat(after.countDownLatch(name + "-latch").getCount()).isEqualTo(5);
    }
  }

  @ParameterizedTest
  @MethodSource("minimumHolds")
  void minimumHold_delaysAWaiterOfAnotherVersion(Store store, Version first, Version second)
      throws Exception {
    connect(store, first, second);
    Duration minimum = Duration.ofSeconds(2);
    long start = System.nanoTime();
    Lease held = a.lock(name).atLeast(minimum).acquire(WAIT);
    Future<Lease> waiting = b.lock(name).acquireAsync(WAIT);
    awaitWaiters(store, 1);
    held.close();
    // These layouts (the data formats of etcd's and Curator's own locks) keep a minimum hold only
    // while its client is open.
    if (store != Store.CONCURRENCY_LAYOUT && store != Store.CURATOR_LAYOUT) {
      a.close();
    }
    get(waiting).close();
    assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(minimum);
  }

  @ParameterizedTest
  @MethodSource("storedMinimumHolds")
  @CiCases("REDIS")
  void minimumHold_outlivesItsKilledProcess_untilItIsRevoked(
      Store store, Version killed, Version waiter) throws Exception {
    connect(store, waiter, Version.CURRENT);
    Lease first = a.lock(name).fair().acquire(WAIT);
    String uri = uri(store).replace("ttl=10m", "ttl=" + JobProcess.TTL.toSeconds() + "s");
    Future<Lease> waiting;
    try (LineProcess job = ChildJvm.of(JobProcess.class, uri, name, killed.name()).start()) {
      await().atMost(WAIT.multipliedBy(3)).until(() -> waiters(store) == 1);
      waiting = a.lock(name).fair().acquireAsync(Duration.ofMinutes(5));
      awaitWaiters(store, 2);
      first.close();
      job.await("ready", WAIT);
      assertThat(a.lock(name).isLocked()).isTrue();
      job.kill();
    }
    // Succeeds once the killed process's session has expired.
    a.lock(name + JobProcess.SHORT_MINIMUM_HOLD_SUFFIX).acquire(WAIT).close();
    assertThat(a.lock(name).tryAcquire(ZERO)).isEmpty();
    assertThat(a.lock(name).remaining()).isGreaterThan(Duration.ofDays(399));
    assertThat(waiting).isNotDone();

    Holder minimumHold = current.lock(name).inspect().holders().get(0);
    assertThat(minimumHold.minimumHoldOnly()).isTrue();
    assertThat(current.revoke(name, minimumHold.fencingToken(), RevokeMode.LEASE, ZERO))
        .isEqualTo(RevokeOutcome.RELEASED);
    try (Lease next = get(waiting)) {
      assertThat(next.fencingToken()).isGreaterThan(minimumHold.fencingToken());
    }
  }

  /** Only a full run has the layouts of other libraries. */
  static Stream<Store> storesWithQueues() {
    return Depth.isFull()
        ? Stream.of(Store.values()).filter(it -> it != Store.PLAIN && it != Store.REDLOCK)
        : Stream.of(Store.REDIS, Store.ETCD, Store.ZOOKEEPER, Store.POSTGRESQL, Store.MARIADB);
  }

  @ParameterizedTest
  @MethodSource("storesWithQueues")
  void reportOfLongHoldsAndWaits_correctsTheView_ofBothVersions(Store store) throws Exception {
    connect(store, Version.RELEASED, Version.CURRENT);
    String passed = name + "-passed";
    Lease first = current.lock(passed).acquire(WAIT);
    Future<Lease> second = current.lock(passed).note("second").acquireAsync();
    var unusedLocal = current.lock(passed).acquireAsync();
    first.close();
    long token = get(second).fencingToken();
    Lease held = a.lock(name).acquire(WAIT);
    List<? extends Future<Lease>> waiting =
        Stream.generate(() -> current.lock(name).acquireAsync()).limit(30).toList();

    awaitWaiters(store, 30);

    assertThat(current.list(name + "*").map(LockSummary::waiting)).containsExactlyInAnyOrder(30, 1);
    LockView.Holder holder = current.inspect(passed).get(0).holders().get(0);
    assertThat(holder.party().note()).isEqualTo("second");
    assertThat(holder.fencingToken()).isEqualTo(token);
    assertThat(a.list(name + "*").count()).isEqualTo(2);
    assertThat(a.inspect(passed).size()).isOne();
    // Its views have other classes than ours.
    List<?> summaries = a.list(name).toList();
    assertThat(summaries).singleElement().hasFieldOrPropertyWithValue("waiting", 30);
    held.close();
    assertThat(get(waiting.get(0)).isHeld()).isTrue();
  }

  @ParameterizedTest
  @MethodSource("storesWithQueues")
  @CiCases({"REDIS", "ETCD"})
  void reportOfAnOlderClient_correctsTheView(Store store) throws Exception {
    connect(store, Version.RELEASED, Version.CURRENT);
    Lease held = current.lock(name).acquire(WAIT);
    List<? extends Future<Lease>> waiting =
        Stream.generate(() -> a.lock(name).acquireAsync()).limit(30).toList();

    awaitWaiters(store, 30);

    held.close();
    assertThat(get(waiting.get(0)).isHeld()).isTrue();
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
    await().atMost(WAIT).pollDelay(ZERO).until(() -> waiters(store) == count);
  }

  private long waiters(Store store) {
    if (store != Store.PLAIN && store != Store.REDLOCK) {
      return current.inspect(name).stream().mapToLong(view -> view.queue().size()).sum();
    }
    try (RawRedis raw = REDIS.get(0).raw()) {
      return (Long) ((List<?>) raw.command("PUBSUB", "NUMSUB", "holdfast:free:" + name)).get(1);
    }
  }

  private void connect(Store store, Version first, Version second) throws Exception {
    a = first.connect(uri(store));
    clients.add(a);
    b = second.connect(uri(store));
    clients.add(b);
    current = first.equals(Version.CURRENT) ? a : b;
  }

  private String uri(Store store) {
    List<String> nodes = REDIS.stream().map(node -> node.host() + ":" + node.port()).toList();
    return switch (store) {
      case REDIS -> "redis://" + nodes.get(0) + OPTIONS;
      case PLAIN -> "redis-plain://" + nodes.get(0) + OPTIONS;
      case REDLOCK ->
          "redlock://" + String.join(",", nodes) + OPTIONS + "&longestTtl=0s&nodeTimeout=10s";
      case REDISSON_LAYOUT -> uri(Store.REDIS) + "&layout=redisson";
      case ETCD -> "etcd://" + etcd().hostAndPort() + OPTIONS;
      case CONCURRENCY_LAYOUT -> uri(Store.ETCD) + "&layout=concurrency";
      case ZOOKEEPER -> "zookeeper://" + zooKeeper().hostAndPort() + OPTIONS;
      case CURATOR_LAYOUT -> uri(Store.ZOOKEEPER) + "&layout=curator&prefix=curator";
      case POSTGRESQL -> sqlUri(DatabaseProgram.POSTGRESQL);
      case MARIADB -> sqlUri(DatabaseProgram.MARIADB);
    };
  }

  /** Each test has its own tables, so that the version that connects first creates them. */
  private String sqlUri(DatabaseProgram program) {
    return DATABASES.get(program).jdbcUrl()
        + OPTIONS.replace('?', '&')
        + "&createTables=true&prefix=t"
        + name.replace("-", "");
  }

  private static EtcdServer etcd() {
    if (etcd == null) {
      etcd = EtcdServer.start();
    }
    return etcd;
  }

  private static ZooKeeperNode zooKeeper() {
    if (zooKeeper == null) {
      zooKeeper = ZooKeeperNode.start();
    }
    return zooKeeper;
  }

  private static <T> T get(Future<T> future) throws Exception {
    return future.get(WAIT.toSeconds(), TimeUnit.SECONDS);
  }
}
