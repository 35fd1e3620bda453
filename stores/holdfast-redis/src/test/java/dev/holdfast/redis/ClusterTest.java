package dev.holdfast.redis;

import static dev.holdfast.redis.Peer.get;
import static dev.holdfast.redis.Peer.lock;
import static dev.holdfast.redis.Peer.tryOnceRequest;
import static dev.holdfast.redis.Peer.waitingRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.Queued;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.SlotMigration;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Complete and partial slot migrations, and failovers, in a Redis Cluster. */
@ParameterizedClass
@MethodSource(RedisVersion.BY_DEPTH)
@Tag("slow")
class ClusterTest {

  private static final ShardKeys KEYS = ShardKeys.inCluster("hf", 0);
  private static final String SESSION_TABLE = KEYS.sessions();
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static RedisCluster cluster;

  @Parameter RedisVersion version;

  private Peer a;
  private Peer b;

  @BeforeParameterizedClassInvocation
  static void start(RedisVersion version) {
    cluster =
        RedisCluster.builder()
            .servers(server -> server.version(version.assumeAvailable()))
            .nodeTimeout(Duration.ofSeconds(3))
            .start();
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void connect() throws Exception {
    a = Peer.connect(cluster.uri(), "a");
    b = Peer.connect(cluster.uri(), "b");
  }

  @AfterEach
  void close() throws Exception {
    b.close();
    a.close();
    // Wait first: a restarted primary may be about to become a replica, and a replica rejects the
    // commands that abandon a slot migration.
    cluster.awaitHealthy();
    cluster.primaries().forEach(server -> SlotMigration.abandon(server, SESSION_TABLE));
  }

  /** Returns a lock name in shard 0, where the peers have their sessions. */
  private static String nameInShardZero(String prefix) {
    for (int i = 0; ; i++) {
      if (ShardKeys.shardOf(prefix + i, ShardKeys.shardCount(true)) == 0) {
        return prefix + i;
      }
    }
  }

  private static String lockKey(String name) {
    return KEYS.lock(lock(name)).record();
  }

  private static RedisServer primary() {
    return await()
        .atMost(TIMEOUT)
        .until(() -> cluster.primaryOf(SESSION_TABLE), Optional::isPresent)
        .get();
  }

  private static RedisServer otherPrimary(RedisServer excluded) {
    return cluster.primaries().stream()
        .filter(server -> server != excluded)
        .findFirst()
        .orElseThrow();
  }

  private static Known heldRequest(String id, String name) {
    return new Known(new RequestId(id), lock(name), true);
  }

  private static Event.Attached lastAttached(Peer peer) {
    return peer.log.events().stream()
        .filter(Event.Attached.class::isInstance)
        .map(Event.Attached.class::cast)
        .reduce((first, second) -> second)
        .orElseThrow();
  }

  private static RenewAnswer renewWithRetry(Peer peer) {
    return await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> get(peer.session().renew()), reply -> reply != null);
  }

  private static Outcome releaseWithRetry(Peer peer, String id, String name) {
    return await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> peer.release(id, name), reply -> reply != null)
        .outcome();
  }

  @Test
  void migratedSlot_isFollowed_andLocksStayHeld() throws Exception {
    String name = nameInShardZero("moved");
    Granted granted = (Granted) a.request(waitingRequest("r1", name));
    a.log.setKnown(heldRequest("r1", name));
    RedisServer from = primary();
    RedisServer to = otherPrimary(from);
    cluster.slotMigration(SESSION_TABLE, from, to).begin().complete();
    assertThat(a.requestWithRetry(waitingRequest("r1", name))).isEqualTo(granted);
    a.awaitEvents(Event.Attached.class, 1);
    assertThat(lastAttached(a).processChanged()).isTrue();
    assertThat(lastAttached(a).missing()).isEmpty();
    assertThat(b.requestWithRetry(tryOnceRequest("r2", name))).isEqualTo(new Refused());
    assertThat(a.release("r1", name).outcome()).isEqualTo(Outcome.RELEASED);
    Granted next = (Granted) b.request(waitingRequest("r3", name));
    assertThat(next.grant().sequence()).isGreaterThan(granted.grant().sequence());
    b.release("r3", name);
  }

  /** Which keys of the slot have already been migrated. */
  enum MigratedKeys {
    NOTHING,
    SESSIONS,
    LOCK,
    ALL
  }

  @ParameterizedTest
  @EnumSource(MigratedKeys.class)
  void partlyMigratedSlot_neverAppearsFree_andRenewalsContinue(MigratedKeys migrated)
      throws Exception {
    String name = nameInShardZero("half-" + migrated);
    a.request(waitingRequest("r1", name));
    a.log.setKnown(heldRequest("r1", name));
    RedisServer from = primary();
    RedisServer to = otherPrimary(from);
    SlotMigration migration = cluster.slotMigration(SESSION_TABLE, from, to).begin();
    switch (migrated) {
      case NOTHING -> {}
      case SESSIONS -> migration.migrateKeys(SESSION_TABLE);
      case LOCK -> migration.migrateKeys(lockKey(name));
      case ALL ->
          migration.migrateKeys(SESSION_TABLE, KEYS.descriptions(), KEYS.layout(), lockKey(name));
    }
    for (int i = 0; i < 20; i++) {
      assertThat(get(a.session().renew())).isEqualTo(RenewAnswer.RENEWED);
      assertThat(get(b.session().renew())).isEqualTo(RenewAnswer.RENEWED);
      assertNotGranted(tryOnceRequest("once-" + i, name));
    }
    migration.complete();
    assertThat(renewWithRetry(a)).isEqualTo(RenewAnswer.RENEWED);
    assertThat(b.requestWithRetry(tryOnceRequest("late", name))).isEqualTo(new Refused());
    assertThat(a.requestWithRetry(waitingRequest("r1", name))).isInstanceOf(Granted.class);
    assertThat(releaseWithRetry(a, "r1", name)).isEqualTo(Outcome.RELEASED);
    assertThat(b.requestWithRetry(tryOnceRequest("then", name))).isInstanceOf(Granted.class);
    b.release("then", name);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void migratingSlot_withMinReplicas_confirmsRenewalsWhereTheyWereWritten(
      boolean sessionTableMigrated) throws Exception {
    try (Peer peer = Peer.connect(cluster.uri() + "?minReplicas=1", "confirmed")) {
      assertThat(renewWithRetry(peer)).isEqualTo(RenewAnswer.RENEWED);
      RedisServer from = primary();
      RedisServer to = otherPrimary(from);
      SlotMigration migration = cluster.slotMigration(SESSION_TABLE, from, to).begin();
      RedisServer replica = cluster.replicasOf(sessionTableMigrated ? to : from).get(0);
      try {
        if (sessionTableMigrated) {
          migration.migrateKeys(SESSION_TABLE);
        }
        assertThat(get(peer.session().renew())).isEqualTo(RenewAnswer.RENEWED);
        assertThat(get(peer.session().renew())).isEqualTo(RenewAnswer.RENEWED);

        replica.pause();
        assertThatThrownBy(() -> get(peer.session().renew())).hasMessageContaining("minReplicas=1");
      } finally {
        replica.resume();
        migration.complete();
      }
    }
  }

  @ParameterizedTest
  @EnumSource(MigratedKeys.class)
  void batch_inAMigratingSlot_changesNothing_andSucceedsAfterwards(MigratedKeys migrated)
      throws Exception {
    String name = nameInShardZero("batch-" + migrated);
    a.request(waitingRequest("r1", name));
    a.log.setKnown(heldRequest("r1", name));
    List<Request> requests =
        IntStream.range(0, 8)
            .mapToObj(i -> tryOnceRequest("b" + i, i == 0 ? name : nameInShardZero(name + "-" + i)))
            .toList();
    RedisServer from = primary();
    RedisServer to = otherPrimary(from);
    SlotMigration migration = cluster.slotMigration(SESSION_TABLE, from, to).begin();
    try (RawRedis raw = from.raw()) {
      // The callback blocks the network thread, so the keys migrate between the previous reply and
      // the batch.
      List<CompletionStage<RequestAnswer>> replies =
          b.callOnNetworkThread(
              raw,
              () -> {
                switch (migrated) {
                  case NOTHING -> {}
                  case SESSIONS -> migration.migrateKeys(SESSION_TABLE);
                  case LOCK -> migration.migrateKeys(lockKey(name));
                  case ALL -> migration.complete();
                }
                return requests.stream().map(b.session()::request).toList();
              });
      for (CompletionStage<RequestAnswer> reply : replies) {
        assertThatThrownBy(() -> get(reply))
            .isInstanceOf(StoreUnavailableException.class)
            .matches(failure ->
                migrated == MigratedKeys.ALL
                    || b.store().isMoving((StoreUnavailableException) failure));
      }
      if (migrated != MigratedKeys.ALL) {
        assertThat(raw.info("commandstats").get("cmdstat_evalsha"))
            .as("the batch and its eight individually retried calls are rejected")
            .contains("rejected_calls=9,");
      }
    } finally {
      if (migrated != MigratedKeys.ALL) {
        migration.complete();
      }
    }
    assertThat(b.requestWithRetry(requests.get(0))).isEqualTo(new Refused());
    assertThat(releaseWithRetry(a, "r1", name)).isEqualTo(Outcome.RELEASED);
    try (RawRedis raw = to.raw()) {
      assertThat((List<?>) raw.command("KEYS", lockKey(name) + "*")).isEmpty();
      for (CompletionStage<RequestAnswer> reply :
          b.callOnNetworkThread(raw, () -> requests.stream().map(b.session()::request).toList())) {
        assertThat(get(reply)).isInstanceOf(Granted.class);
      }
      assertThat(raw.commandStats().get("time")).as("batched").isLessThan(8);
    }
  }

  private void assertNotGranted(Request request) throws Exception {
    RequestAnswer reply;
    try {
      reply = b.request(request);
    } catch (StoreUnavailableException unavailable) {
      assertThat(unavailable).hasMessageContaining("TRYAGAIN");
      assertThat(b.store().isMoving(unavailable)).as("callers keep waiting").isTrue();
      return;
    }
    assertThat(reply).isEqualTo(new Refused());
  }

  @Test
  void list_duringSlotMigration_includesOtherShards() throws Exception {
    String migratingName = nameInShardZero("listed");
    String otherShardName = "listed-elsewhere";
    assertThat(ShardKeys.shardOf(otherShardName, ShardKeys.shardCount(true))).isNotZero();
    RedisServer from = primary();
    try (LockClient client = LockClient.connect(cluster.uri() + "?longestTtl=0s");
        Lease migratingLease = client.lock(migratingName).acquire();
        Lease other = client.lock(otherShardName).acquire()) {
      assertThat(listLockNames(client)).containsExactlyInAnyOrder(migratingName, otherShardName);
      SlotMigration migration =
          cluster.slotMigration(SESSION_TABLE, from, otherPrimary(from)).begin();
      assertThat(listLockNames(client)).contains(otherShardName);
      migration.complete();
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() -> listLockNames(client).containsAll(List.of(migratingName, otherShardName)));
      assertThat(List.of(migratingLease, other)).allMatch(Lease::isHeld);
    }
  }

  private static List<String> listLockNames(LockClient client) {
    return client.list("listed*").map(LockSummary::name).toList();
  }

  @Test
  void contendedLock_isHandedOffAfterSlotMigrationCompletes() throws Exception {
    String name = nameInShardZero("contended");
    a.request(waitingRequest("r1", name));
    a.log.setKnown(heldRequest("r1", name));
    b.request(waitingRequest("r2", name));
    b.log.setKnown(new Known(new RequestId("r2"), lock(name), false));
    RedisServer from = primary();
    RedisServer to = otherPrimary(from);
    SlotMigration migration = cluster.slotMigration(SESSION_TABLE, from, to).begin();
    migration.migrateKeys(KEYS.lock(lock(name)).forRequests());
    // The release names several keys, of which some do not exist. During a migration, neither node
    // can rule out that the other has them, so Redis replies TRYAGAIN.
    assertThatThrownBy(() -> a.release("r1", name))
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("TRYAGAIN");
    migration.complete();
    assertThat(releaseWithRetry(a, "r1", name)).isEqualTo(Outcome.RELEASED);
    assertThat(b.requestWithRetry(waitingRequest("r2", name))).isInstanceOf(Granted.class);
    assertThat(releaseWithRetry(b, "r2", name)).isEqualTo(Outcome.RELEASED);
  }

  @Test
  void manualFailover_isFollowed() throws Exception {
    String name = nameInShardZero("manual");
    Granted granted = (Granted) a.request(waitingRequest("r1", name));
    a.log.setKnown(heldRequest("r1", name));
    RedisServer former = primary();
    cluster.failOverTo(cluster.replicasOf(former).get(0));
    assertThat(a.requestWithRetry(waitingRequest("r1", name))).isEqualTo(granted);
    assertThat(lastAttached(a).processChanged()).isTrue();
    assertThat(releaseWithRetry(a, "r1", name)).isEqualTo(Outcome.RELEASED);
  }

  /** The waiter is still connected to the former primary, which forwards published messages. */
  @Test
  void waiterUnawareOfFailover_receivesNoFalseGrant() throws Exception {
    String name = nameInShardZero("unaware");
    a.request(waitingRequest("r1", name));
    a.log.setKnown(heldRequest("r1", name));
    b.request(waitingRequest("r2", name));
    b.log.setKnown(new Known(new RequestId("r2"), lock(name), false));
    RedisServer former = primary();
    cluster.failOverTo(cluster.replicasOf(former).get(0));
    assertThat(a.requestWithRetry(waitingRequest("r1", name))).isInstanceOf(Granted.class);
    assertThat(a.release("r1", name).outcome()).isEqualTo(Outcome.RELEASED);
    if (a.request(tryOnceRequest("r3", name)) instanceof Granted) {
      assertThat(b.log.grants()).isEmpty();
      a.release("r3", name);
    } else {
      // The former primary ended the subscription, and the waiter reconnected in time.
      b.awaitEvents(Event.Granted.class, 1);
    }
    assertThat(renewWithRetry(b)).isEqualTo(RenewAnswer.RENEWED);
    assertThat(b.requestWithRetry(waitingRequest("r2", name))).isInstanceOf(Granted.class);
    assertThat(releaseWithRetry(b, "r2", name)).isEqualTo(Outcome.RELEASED);
  }

  @Test
  void killedPrimary_isReplacedByItsReplica() throws Exception {
    String name = nameInShardZero("killed");
    Granted granted = (Granted) a.request(waitingRequest("r1", name));
    a.log.setKnown(heldRequest("r1", name));
    RedisServer former = primary();
    try (RawRedis raw = former.raw()) {
      // WAIT covers only the replication offset that this connection has seen.
      raw.command("PING");
      assertThat(raw.command("WAIT", "1", "10000")).isEqualTo(1L);
    }
    former.kill();
    a.awaitEvents(Event.Attached.class, 1);
    assertThat(lastAttached(a).missing()).isEmpty();
    assertThat(a.requestWithRetry(waitingRequest("r1", name))).isEqualTo(granted);
    assertThat(releaseWithRetry(a, "r1", name)).isEqualTo(Outcome.RELEASED);
    Granted next = (Granted) b.requestWithRetry(waitingRequest("r2", name));
    assertThat(next.grant().sequence()).isGreaterThan(granted.grant().sequence());
    releaseWithRetry(b, "r2", name);
    former.restartWithData();
  }

  @Test
  void frozenPrimary_clientSwitchesToThePromotedReplica() throws Exception {
    String name = nameInShardZero("frozen");
    RedisServer former = primary();
    try (Peer peer = Peer.connect(cluster.uri(), "quick")) {
      former.pause();
      try {
        assertThatThrownBy(() -> peer.request(waitingRequest("r1", name)))
            .isInstanceOf(StoreUnavailableException.class);
        assertThat(peer.requestWithRetry(waitingRequest("r1", name))).isInstanceOf(Granted.class);
        releaseWithRetry(peer, "r1", name);
      } finally {
        former.resume();
      }
    }
  }

  @Test
  void allShards_shareOneConnectionForEachPrimary() throws Exception {
    try (Peer peer = Peer.connect(cluster.uri(), "all-shards")) {
      for (int shard = 1; shard < peer.store().shards(); shard++) {
        get(peer.store().openSession(shard, Peer.TTL, peer.log));
      }
      for (RedisServer server : cluster.primaries()) {
        try (RawRedis raw = server.raw()) {
          String clients = String.valueOf(raw.command("CLIENT", "LIST"));
          assertThat(clients.lines().filter(line -> line.contains("holdfast:all-shards")))
              .hasSizeLessThanOrEqualTo(1);
        }
      }
    }
  }

  @Test
  void afterSlotMigration_waiterIsStillNotified() throws Exception {
    String name = nameInShardZero("notified");
    RedisServer from = primary();
    RedisServer to = otherPrimary(from);
    cluster.slotMigration(SESSION_TABLE, from, to).begin().complete();
    assertThat(renewWithRetry(b)).isEqualTo(RenewAnswer.RENEWED);
    a.requestWithRetry(waitingRequest("r1", name));
    assertThat(b.requestWithRetry(waitingRequest("r2", name))).isInstanceOf(Queued.class);
    long granted = b.log.count(Event.Granted.class);
    assertThat(a.release("r1", name).outcome()).isEqualTo(Outcome.RELEASED);
    b.awaitEvents(Event.Granted.class, granted + 1);
    b.release("r2", name);
  }

  @Test
  void schemeThatDoesNotMatchTheServerMode_isRefused() {
    RedisServer node = cluster.servers().get(0);
    assertThatThrownBy(() -> Peer.connect(node.uri(), "a"))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("it runs as a cluster")
        .hasMessageContaining("redis-cluster://");
    try (RedisServer single = RedisServer.start(version)) {
      assertThatThrownBy(() -> Peer.connect("redis-cluster://127.0.0.1:" + single.port(), "a"))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("cluster support disabled");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto", "resp2"})
  void resp2_isRefusedOnlyWithShardedPubSub(String protocol) throws Exception {
    String uri = cluster.uri() + "?protocol=" + protocol;
    if (version == RedisVersion.DISTRIBUTION && protocol.equals("resp2")) {
      assertThatThrownBy(() -> Peer.connect(uri, "a"))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("need RESP3");
      return;
    }
    try (Peer peer = Peer.connect(uri, "p")) {
      String name = nameInShardZero("protocol");
      a.request(waitingRequest("r1", name));
      peer.request(waitingRequest("r2", name));
      a.release("r1", name);
      peer.awaitEvents(Event.Granted.class, 1);
      peer.release("r2", name);
    }
  }
}
