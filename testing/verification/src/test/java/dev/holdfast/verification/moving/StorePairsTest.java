package dev.holdfast.verification.moving;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperEnsemble;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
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
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Moves every primitive that can move. Each store is the source of one move and the target of
 * another. A search moves from each store to each other one.
 */
@Tag("slow")
class StorePairsTest {

  enum Store {
    REDIS,
    CLUSTER,
    POSTGRESQL,
    MARIADB,
    ETCD,
    ZOOKEEPER;

    @SuppressWarnings("EnumOrdinal") // Any order will do.
    Store next() {
      return values()[(ordinal() + 1) % values().length];
    }
  }

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final int ROUNDS = 15;
  private static final Map<Store, String> ADDRESSES = new EnumMap<>(Store.class);
  private static final List<AutoCloseable> SERVERS = new ArrayList<>();

  private final String name = UUID.randomUUID().toString();
  private final List<LockClient> clients = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  private final AtomicInteger writers = new AtomicInteger();
  private final AtomicInteger readers = new AtomicInteger();
  private final AtomicLong lastWriter = new AtomicLong();
  private final AtomicLong highest = new AtomicLong();
  private final Queue<String> violations = new ConcurrentLinkedQueue<>();

  @BeforeAll
  static void start() {
    ADDRESSES.put(Store.REDIS, running(RedisServer.start()).uri());
    ADDRESSES.put(Store.CLUSTER, running(RedisCluster.builder().replicas(0).start()).uri());
    for (Store store : List.of(Store.POSTGRESQL, Store.MARIADB)) {
      DatabaseServer server = running(DatabaseServer.start(DatabaseProgram.valueOf(store.name())));
      ADDRESSES.put(store, server.jdbcUrl() + "&createTables=true");
    }
    ADDRESSES.put(Store.ETCD, running(EtcdServer.start()).uri());
    ADDRESSES.put(Store.ZOOKEEPER, running(ZooKeeperEnsemble.start()).uri());
  }

  private static <T extends AutoCloseable> T running(T server) {
    SERVERS.add(server);
    return server;
  }

  @AfterAll
  static void stop() throws Exception {
    for (AutoCloseable server : SERVERS) {
      server.close();
    }
  }

  @AfterEach
  void close() {
    threads.shutdownNow();
    clients.forEach(LockClient::close);
  }

  static Stream<Arguments> pairs() {
    return Stream.of(Store.values())
        .flatMap(from ->
            Stream.of(Store.values())
                .filter(to -> Depth.isSearch() ? to != from : to == from.next())
                .map(to -> Arguments.of(from, to)));
  }

  @ParameterizedTest
  @MethodSource("pairs")
  void adjacentSteps_excludeEachOther_withRisingTokens(Store from, Store to) throws Exception {
    LockClient moving = connect(builder(to).previousStore(ADDRESSES.get(from)));
    for (Store alone : List.of(from, to)) {
      LockClient single = connect(builder(alone));
      List<Future<?>> loops = new ArrayList<>();
      // The first lease of a step orders that step's store after the other one.
      write(moving.lock(name));
      for (LockClient client : List.of(single, moving)) {
        DistributedLock multi =
            client.multiLock(List.of(client.lock(name), client.lock(name + "+")));
        loops.add(repeat(() -> write(client.lock(name))));
        loops.add(repeat(() -> write(multi)));
        loops.add(repeat(() -> read(client.readWriteLock(name).readLock())));
      }
      for (Future<?> loop : loops) {
        loop.get(120, SECONDS);
      }
      assertThat(violations).isEmpty();
      assertOneLeaderAndOneJob(single, moving, name + alone + 1);
      assertOneLeaderAndOneJob(moving, single, name + alone + 2);
    }
  }

  @ParameterizedTest
  @EnumSource
  @CiCases({"REDIS", "POSTGRESQL"})
  void fencedDatabase_keepsEveryDeposit_duringAMove(Store from) throws Exception {
    String url = ADDRESSES.get(Store.POSTGRESQL);
    JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(url));
    jdbc.execute("CREATE TABLE IF NOT EXISTS account (id TEXT, balance INT)");
    jdbc.update("INSERT INTO account VALUES (?, 0)", name);
    FencedDatabase database = FencedDatabase.of(jdbc.getDataSource());
    database.createGuardTable();
    String read = "SELECT balance FROM account WHERE id = ?";
    FencedDatabase.Action<RuntimeException> deposit =
        connection -> {
          JdbcTemplate own = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
          own.update(
              "UPDATE account SET balance = ? WHERE id = ?",
              own.queryForObject(read, Integer.class, name) + 1,
              name);
        };
    List<Future<?>> loops = new ArrayList<>();
    for (LockClient client :
        List.of(
            connect(builder(from)),
            connect(builder(from.next()).previousStore(ADDRESSES.get(from))))) {
      DistributedLock multi = client.multiLock(List.of(client.lock(name), client.lock(name + "+")));
      loops.add(repeat(() -> database.run(multi, WAIT, deposit)));
      loops.add(
          repeat(() ->
              database.run(
                  client.readWriteLock(name).readLock(),
                  WAIT,
                  it -> it.createStatement().execute("TABLE account"))));
    }
    for (Future<?> loop : loops) {
      loop.get(120, SECONDS);
    }
    assertThat(jdbc.queryForObject(read, Integer.class, name)).isEqualTo(2 * ROUNDS);
  }

  @ParameterizedTest
  @MethodSource("pairs")
  @CiCases("ZOOKEEPER, REDIS")
  void swappedAddresses_makeProgress(Store from, Store to) throws Exception {
    List<Future<?>> loops = new ArrayList<>();
    for (LockClient client :
        List.of(
            connect(builder(to).previousStore(ADDRESSES.get(from))),
            connect(builder(from).previousStore(ADDRESSES.get(to))))) {
      loops.add(repeat(() -> write(client.lock(name))));
      loops.add(repeat(() -> read(client.readWriteLock(name).readLock())));
    }
    for (Future<?> loop : loops) {
      loop.get(120, SECONDS);
    }
    assertThat(violations).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = "MARIADB", mode = EnumSource.Mode.EXCLUDE)
  void raise_endsTheReuseOfCachedGrants_inEveryClient(Store store) throws Exception {
    LockClient raiser = connect(builder(store).lockCache(Duration.ofHours(1)));
    LockClient other = connect(builder(store).lockCache(Duration.ofHours(1)));
    List<DistributedLock> locks =
        List.of(
            raiser.lock(name + 1), other.lock(name + 2), other.readWriteLock(name + 3).readLock());
    for (DistributedLock lock : locks) {
      lock.acquire(WAIT).close();
    }
    Lease inUse = other.lock(name).acquire(WAIT);
    long floor = raiser.highestToken();

    raiser.raiseTokens(floor);

    assertThat(inUse.isHeld()).isTrue();
    inUse.close();
    await().atMost(WAIT).until(() -> raiser.list(name + "*").findAny().isEmpty());
    for (DistributedLock lock : locks) {
      assertThat(lock.acquire(WAIT).fencingToken()).isGreaterThan(floor);
    }
  }

  private static void assertOneLeaderAndOneJob(LockClient first, LockClient second, String name)
      throws InterruptedException {
    long term;
    try (var election = first.election(name, "first");
        var rival = second.election(name, "second")) {
      term = election.campaign().fencingToken();
      assertThat(rival.tryCampaign(Duration.ZERO)).isEmpty();
      assertThat(rival.leader().orElseThrow().toString()).contains("first");
      election.resign();
      assertThat(rival.tryCampaign(WAIT).orElseThrow().fencingToken()).isGreaterThan(term);
    }
    first.lock(name + "job").atLeast(Duration.ofMinutes(10)).acquire(WAIT).close();
    assertThat(second.lock(name + "job").tryAcquire(Duration.ZERO)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(Store.class)
  void aliasOfTheSameStore_isRefused(Store store) {
    String alias = ADDRESSES.get(store).replace("127.0.0.1", "localhost");

    assertThatThrownBy(() -> connect(builder(store).previousStore(alias)))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("lead to the same locks");
  }

  @Test
  void sharedLayouts_areRefused() {
    for (String previous :
        List.of(
            ADDRESSES.get(Store.REDIS) + "?layout=redisson",
            ADDRESSES.get(Store.REDIS).replace("redis:", "redis-plain:"),
            ADDRESSES.get(Store.ETCD) + "?layout=concurrency",
            ADDRESSES.get(Store.ZOOKEEPER) + "?layout=curator")) {
      assertThatThrownBy(() -> connect(builder(Store.POSTGRESQL).previousStore(previous)))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("layout");
    }
  }

  private interface Step {
    void run() throws InterruptedException, SQLException;
  }

  private Future<?> repeat(Step step) {
    return threads.submit(() -> {
      for (int i = 0; i < ROUNDS; i++) {
        step.run();
      }
      return null;
    });
  }

  private void write(DistributedLock lock) throws InterruptedException {
    try (Lease lease = lock.acquire(WAIT)) {
      long token = lease.members().get(0).fencingToken();
      check(writers.incrementAndGet() == 1 && readers.get() == 0, "a writer overlaps");
      check(highest.getAndSet(token) < token, "a writer's token has fallen");
      lastWriter.set(token);
      // A round trip, during which an overlap would show.
      check(clients.get(0).lock(name).inspect().inUse(), "a held lock is shown as free");
      writers.decrementAndGet();
    }
  }

  private void read(DistributedLock lock) throws InterruptedException {
    try (Lease lease = lock.acquire(WAIT)) {
      readers.incrementAndGet();
      check(writers.get() == 0, "a reader overlaps");
      check(lastWriter.get() < lease.fencingToken(), "a reader's token has fallen");
      highest.accumulateAndGet(lease.fencingToken(), Math::max);
      readers.decrementAndGet();
    }
  }

  private void check(boolean condition, String violation) {
    if (!condition) {
      violations.add(violation);
    }
  }

  private static LockClientBuilder builder(Store store) {
    return LockClient.builder(ADDRESSES.get(store));
  }

  private LockClient connect(LockClientBuilder builder) {
    LockClient client = builder.connect();
    clients.add(client);
    return client;
  }
}
