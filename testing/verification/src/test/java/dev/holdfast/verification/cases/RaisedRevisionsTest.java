package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.Token;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.ZooKeeperEnsemble;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Raised tokens on the stores whose sequences derive from revisions: etcd and ZooKeeper. */
@Tag("slow")
class RaisedRevisionsTest {

  enum Store {
    ETCD,
    ZOOKEEPER
  }

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final String OPTIONS = "?ttl=10m&timeout=30s&connectTimeout=1m";
  private static final long HIGH = 1L << 60;
  private static final int ROUNDS = 40;

  private static EtcdServer etcd;
  private static ZooKeeperNode zooKeeper;

  private final String prefix = UUID.randomUUID().toString();
  private final List<LockClient> clients = new ArrayList<>();

  @BeforeAll
  static void start() {
    etcd = EtcdServer.start();
    zooKeeper = ZooKeeperNode.start();
  }

  @AfterAll
  static void stop() {
    etcd.close();
    zooKeeper.close();
  }

  @AfterEach
  void disconnect() {
    clients.forEach(LockClient::close);
  }

  private LockClient client(Store store) {
    return client(store, "");
  }

  private LockClient client(Store store, String options) {
    String uri = store == Store.ETCD ? etcd.uri() : zooKeeper.uri();
    LockClient client = LockClient.connect(uri + OPTIONS + "&prefix=" + prefix + options);
    clients.add(client);
    return client;
  }

  private static long nextToken(LockClient client) throws InterruptedException {
    try (Lease lease = client.lock("k").acquire(WAIT)) {
      return lease.fencingToken();
    }
  }

  private static List<Long> shownTokens(LockClient client, String name) {
    return client.inspect(name).stream()
        .flatMap(view -> view.holders().stream())
        .map(LockView.Holder::fencingToken)
        .toList();
  }

  /** Queues a request behind the given number of waiters. */
  private static CompletableFuture<Lease> enqueue(
      LockClient observer, DistributedLock lock, int ahead) {
    CompletableFuture<Lease> waiter = lock.acquireAsync(WAIT);
    await().atMost(WAIT).until(() -> observer.inspect("k").get(0).queue().size() == ahead + 1);
    return waiter;
  }

  private static Lease get(CompletableFuture<Lease> waiter) throws Exception {
    return waiter.get(WAIT.toSeconds(), TimeUnit.SECONDS);
  }

  @ParameterizedTest
  @EnumSource
  void waitersQueuedAcrossRaises_getTokensAboveEach(Store store) throws Exception {
    LockClient operator = client(store);
    operator.raiseTokens(1);
    Lease holder = operator.lock("k").acquire(WAIT);
    List<CompletableFuture<Lease>> waiters = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      waiters.add(enqueue(operator, client(store).lock("k"), i));
    }

    for (int i = 0; i < waiters.size(); i++) {
      long held = holder.fencingToken();
      // The last handoff has no raise of its own.
      long floor = i < 3 ? HIGH + i * (1L << 30) : held;
      operator.raiseTokens(floor);
      assertThat(shownTokens(operator, "k")).containsExactly(held);
      holder.close();
      holder = get(waiters.get(i));
      assertThat(holder.fencingToken()).isGreaterThan(floor).isLessThan(floor + (1L << 20));
    }
    assertThat(operator.highestToken()).isGreaterThanOrEqualTo(holder.fencingToken());
  }

  @ParameterizedTest
  @EnumSource
  void waitersQueuedBeforeTheFirstRaise_keepTokensInOrder(Store store) throws Exception {
    LockClient operator = client(store);
    Lease holder = operator.lock("k").acquire(WAIT);
    List<CompletableFuture<Lease>> waiters = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      if (i == 2) {
        operator.raiseTokens(HIGH);
      }
      waiters.add(enqueue(operator, client(store).lock("k"), i));
    }

    List<Long> tokens = new ArrayList<>(List.of(holder.fencingToken()));
    for (CompletableFuture<Lease> waiter : waiters) {
      holder.close();
      holder = get(waiter);
      tokens.add(holder.fencingToken());
    }

    assertThat(tokens).isSorted().doesNotHaveDuplicates();
    assertThat(tokens.get(1)).isGreaterThan(HIGH);
  }

  @ParameterizedTest
  @EnumSource
  void distantReadersAndPermits_areNotStarvedByConstantRaises(Store store) throws Exception {
    LockClient near = client(store);
    near.raiseTokens(HIGH);
    near.semaphore("s").trySetPermits(2);
    URI server = URI.create(store == Store.ETCD ? etcd.uri() : zooKeeper.uri());
    ExecutorService raiser = Executors.newSingleThreadExecutor();
    AtomicBoolean raising = new AtomicBoolean(true);
    try (TcpProxy network = TcpProxy.ofBytes(server.getHost(), server.getPort());
        LockClient distant =
            LockClient.connect(
                server.getScheme()
                    + "://127.0.0.1:"
                    + network.port()
                    + OPTIONS
                    + "&prefix="
                    + prefix)) {
      Lease writer = near.lock("k").acquire(WAIT);
      var permits = near.semaphore("s").acquire(2, WAIT);
      var permit = distant.semaphore("s").acquireAsync(1, WAIT);
      var first = enqueue(near, distant.readWriteLock("k").readLock(), 0);
      var second = enqueue(near, client(store).readWriteLock("k").readLock(), 1);
      var nextWriter = enqueue(near, client(store).lock("k"), 2);
      network.delay(Direction.TO_SERVER, Duration.ofMillis(150));
      long floor = near.highestToken();
      near.raiseTokens(floor);
      Future<?> raises =
          raiser.submit(() -> {
            while (raising.get()) {
              near.raiseTokens(near.highestToken() + Token.of(1, 0));
            }
          });

      writer.close();
      permits.close();

      assertThat(permit).succeedsWithin(WAIT);
      List<Long> readers = List.of(get(first).fencingToken(), get(second).fencingToken());
      raising.set(false);
      raises.get();
      assertThat(shownTokens(near, "k")).isEqualTo(readers);
      get(first).close();
      get(second).close();
      long next = get(nextWriter).fencingToken();
      assertThat(readers).doesNotHaveDuplicates().allMatch(token -> floor < token && token < next);
    } finally {
      raising.set(false);
      raiser.shutdown();
    }
  }

  @ParameterizedTest
  @EnumSource
  void downgrade_keepsItsToken_andAdmitsReadersAboveTheFloor(Store store) throws Exception {
    LockClient writer = client(store);
    writer.raiseTokens(HIGH);
    var lock = writer.readWriteLock("k");
    assertThat(lock.writeLock().tryLock()).isTrue();
    long written = shownTokens(writer, "k").get(0);
    var first = enqueue(writer, client(store).readWriteLock("k").readLock(), 0);
    var second = enqueue(writer, client(store).readWriteLock("k").readLock(), 1);
    writer.raiseTokens(2 * HIGH);

    assertThat(lock.readLock().tryLock()).isTrue();
    lock.writeLock().unlock();

    List<Long> readers = List.of(get(first).fencingToken(), get(second).fencingToken());
    assertThat(readers).doesNotHaveDuplicates().allMatch(token -> token > 2 * HIGH);
    assertThat(written).isGreaterThan(HIGH);
    assertThat(shownTokens(writer, "k")).containsExactly(written, readers.get(0), readers.get(1));
  }

  @ParameterizedTest
  @EnumSource
  void inspectAndRevoke_useTheRaisedToken(Store store) throws Exception {
    LockClient holder = client(store);
    // The holder's client has seen an outdated offset.
    nextToken(holder);
    LockClient operator = client(store);
    operator.raiseTokens(HIGH);
    Duration hour = Duration.ofHours(1);

    Lease both = holder.multiLock(holder.lock("a"), holder.lock("b").leaseTime(hour)).acquire(WAIT);
    assertThat(shownTokens(operator, "a")).containsExactly(both.fencingToken("a"));
    assertThat(shownTokens(operator, "b")).containsExactly(both.fencingToken("b"));
    assertThat(both.fencingToken("a")).isGreaterThan(HIGH);
    assertThat(operator.list("*")).hasSize(2);
    assertThat(operator.revoke("b", both.fencingToken("b"), RevokeMode.HOLDER, WAIT))
        .isEqualTo(RevokeOutcome.RELEASED);

    operator.raiseTokens(HIGH + (1L << 30));
    Lease job = holder.lock("job").atLeast(hour).acquire(WAIT);
    long token = job.fencingToken();
    job.close();
    assertThat(shownTokens(operator, "job")).containsExactly(token);
    assertThat(operator.revoke("job", token, RevokeMode.HOLDER, WAIT))
        .isEqualTo(RevokeOutcome.RELEASED);

    operator.raiseTokens(2 * HIGH);
    holder.semaphore("s").trySetPermits(2);
    holder.semaphore("s").acquire(1, WAIT);
    long permit = shownTokens(operator, "s").get(0);
    assertThat(permit).isGreaterThan(2 * HIGH);
    assertThat(operator.revoke("s", permit, RevokeMode.HOLDER, WAIT))
        .isEqualTo(RevokeOutcome.RELEASED);
  }

  /** As in a move between stores: every holder raises the floor above a faster sequence. */
  @ParameterizedTest
  @EnumSource
  void raiseForEveryGrant_putsTheNextHolderAboveIt(Store store) throws Exception {
    AtomicLong otherStore = new AtomicLong(HIGH);
    List<AtomicLong> lastWritten = List.of(new AtomicLong(), new AtomicLong(), new AtomicLong());
    List<String> grants = new CopyOnWriteArrayList<>();
    List<Callable<Void>> workers = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      LockClient client = client(store);
      client.raiseTokens(1);
      String name = "k" + i % lastWritten.size();
      AtomicLong written = lastWritten.get(i % lastWritten.size());
      boolean reads = i >= 6;
      var lock = client.readWriteLock(name);
      workers.add(() -> {
        for (int round = 0; round < ROUNDS; round++) {
          try (Lease lease = (reads ? lock.readLock() : lock.writeLock()).acquire(WAIT)) {
            long token = lease.fencingToken();
            assertThat(token).isGreaterThan(written.get());
            grants.add(name + "@" + token);
            long floor = Math.max(token, otherStore.addAndGet(Token.of(8, 0)));
            client.raiseTokens(floor);
            if (!reads) {
              written.set(floor);
            }
          }
        }
        return null;
      });
    }

    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<Void> worker : threads.invokeAll(workers, 3, TimeUnit.MINUTES)) {
        worker.get();
      }
    } finally {
      threads.shutdownNow();
    }

    assertThat(grants).hasSize(workers.size() * ROUNDS).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @EnumSource
  void sharedLayout_reportsItsTokens_butRefusesARaise(Store store) throws Exception {
    String layout = store == Store.ETCD ? "layout=concurrency" : "layout=curator";
    LockClient client = client(store, "&" + layout);

    long token = nextToken(client);

    assertThat(client.highestToken()).isGreaterThan(token);
    assertThatThrownBy(() -> client.raiseTokens(HIGH))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining(layout + " does not support raising tokens");
  }

  /** The client outlives the restore, and has seen an offset that the snapshot does not have. */
  @Test
  void restoredEtcd_issuesHigherTokensAfterARaise() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        LockClient client = LockClient.connect(server.uri() + OPTIONS)) {
      nextToken(client);
      Path snapshot = server.saveSnapshot();
      client.raiseTokens(HIGH);
      long before = nextToken(client);

      server.restoreSnapshot(snapshot);

      assertRaiseRepairs(client, before);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lockThatWasHeldInTheSnapshot_isFreedByItsSurvivingClient(boolean reacquires)
      throws Exception {
    try (EtcdServer server = EtcdServer.start();
        LockClient client =
            LockClient.builder(server.uri() + OPTIONS)
                .sessionTtl(Duration.ofMinutes(10))
                .connect()) {
      Lease held = client.lock("held").acquire(Duration.ofSeconds(30));
      Path snapshot = server.saveSnapshot();
      held.close();
      // With fewer lost revisions than it takes to reconnect, only the reused key shows the
      // restore.
      for (int i = 0; i < (reacquires ? 0 : 20); i++) {
        nextToken(client);
      }

      server.restoreSnapshot(snapshot);

      try (LockClient other = LockClient.connect(server.uri() + OPTIONS)) {
        LockClient next = reacquires ? client : other;
        try (Lease lease = next.lock("held").acquire(Duration.ofSeconds(30))) {
          assertThat(lease.fencingToken()).isGreaterThan(held.fencingToken());
        }
      }
    }
  }

  @Test
  @Tag("full")
  void rebuiltEnsemble_issuesHigherTokensAfterARaise() throws Exception {
    try (ZooKeeperEnsemble ensemble = ZooKeeperEnsemble.start()) {
      long before = 0;
      try (LockClient client = LockClient.connect(ensemble.uri() + OPTIONS)) {
        for (int i = 0; i < ROUNDS; i++) {
          before = nextToken(client);
        }
      }

      ensemble.rebuild();

      try (LockClient client = LockClient.connect(ensemble.uri() + OPTIONS)) {
        assertRaiseRepairs(client, before);
      }
    }
  }

  private static void assertRaiseRepairs(LockClient client, long before) throws Exception {
    assertThat(nextToken(client)).isLessThan(before);
    assertThat(client.highestToken()).isLessThan(before);

    client.raiseTokens(before);

    long after = nextToken(client);
    assertThat(after).isGreaterThan(before);
    assertThat(client.highestToken()).isGreaterThan(after);
  }
}
