package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static dev.holdfast.redis.TestClients.lenientBuilder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.tck.time.VirtualTime;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import io.lettuce.core.cluster.SlotHash;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A server whose {@code maxmemory} is used up by locks recovers without an operator: clients sweep
 * (delete) the dead locks that expired sessions left behind.
 */
class FullServerRecoveryTest {

  private static final int LOCKS = 2_000;
  private static final String PADDING = "x".repeat(200);

  /**
   * How far the memory limit is set below current usage. This is less than the locks use, and more
   * than the variation in connection buffers.
   */
  private static final long EXCESS_BYTES = 600_000;

  /**
   * The number of keys that remain without locks: the session table, the client descriptions and
   * the layout version; and the roster.
   */
  private static final long PERMANENT_KEYS = 4;

  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void close_freesTheMemory(RedisVersion version) throws Exception {
    try (RedisServer server = RedisServer.start(version.assumeAvailable());
        RawRedis raw = server.raw()) {
      long limit;
      try (LockClient client = lenientBuilder(server.uri()).connect()) {
        var leases =
            IntStream.range(0, LOCKS)
                .mapToObj(i -> client.lock(PADDING + i).acquireAsync())
                .toList();
        leases.forEach(lease -> assertThat(lease).succeedsWithin(WAIT_TIMEOUT));
        limit = reduceMemoryLimit(raw);
        assertFull(client);
        leases.forEach(lease -> {
          var _ = lease.join().closeAsync();
        });
      }
      assertThat(keyCount(raw)).isLessThan(PERMANENT_KEYS);
      assertThat(usedMemory(raw)).isLessThan(limit);
    }
  }

  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void newClient_sweepsDeadLocks_andAcquires(RedisVersion version) throws Exception {
    try (RedisServer server =
            RedisServer.builder()
                .version(version.assumeAvailable())
                .user("holdfast", RefusalTest.minimalAcl())
                .start();
        RawRedis raw = server.raw()) {
      simulateCrashedClient(server.uri(), raw, "{hf:0}:s");
      long limit = reduceMemoryLimit(raw);
      try (LockClient client =
          lenientBuilder("redis://holdfast:s3cret@" + TestClients.hostAndPort(server)).connect()) {
        awaitAcquired(() -> client.lock("new").tryLock());
        await().atMost(WAIT_TIMEOUT).until(() -> keyCount(raw) == PERMANENT_KEYS + 1);
        assertThat(usedMemory(raw)).isLessThan(limit);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lock", "multi-lock", "semaphore", "latch"})
  void refusedCall_isRetriedAfterTheSweep_whichKeepsLiveLocks(String kind) throws Exception {
    try (RedisServer server = RedisServer.start(RedisVersion.DISTRIBUTION.assumeAvailable());
        RawRedis raw = server.raw();
        LockClient client = lenientBuilder(server.uri()).connect()) {
      client.lock("held").lock();
      // Give one dead lock a large key, so that deleting this lock alone frees enough memory. A
      // slow machine may not sweep more in time.
      try (Peer peer = Peer.connect(server.uri() + Peer.LONG_TIMEOUT, "killed")) {
        peer.request(Peer.tryOnceRequest("r", "dead"));
        raw.command("SETRANGE", "{hf:0}:h:dead", Long.toString(4 * EXCESS_BYTES), "x");
        expireSession(peer, raw, "{hf:0}:s");
      }
      reduceMemoryLimit(raw);
      boolean succeeded =
          switch (kind) {
            case "lock" -> client.lock("a").tryLock();
            case "multi-lock" -> client.multiLock(client.lock("a"), client.lock("b")).tryLock();
            case "semaphore" -> client.semaphore("a").trySetPermits(1);
            default -> client.countDownLatch("a").trySetCount(1);
          };
      assertThat(succeeded).isTrue();
      assertThat(raw.command("EXISTS", "{hf:0}:l:dead")).isEqualTo(0L);
      assertThat(raw.command("EXISTS", "{hf:0}:l:held")).isEqualTo(1L);
    }
  }

  @Test
  void withoutDeadLocks_refusedCallsShareOneSweepPerSecond() throws Exception {
    try (RedisServer server = RedisServer.start(RedisVersion.DISTRIBUTION.assumeAvailable());
        RawRedis raw = server.raw();
        Peer peer =
            Peer.connect(server.uri() + Peer.LONG_TIMEOUT, "a", Peer.TTL, new VirtualTime())) {
      raw.command("CONFIG", "SET", "maxmemory", "1");
      raw.resetStats();
      for (int i = 0; i < 20; i++) {
        assertThatThrownBy(() -> peer.request(Peer.tryOnceRequest("r", "n")))
            .hasMessageContaining("OOM");
      }
      assertThat(raw.commandStats()).containsEntry("hrandfield", 1L);
    }
  }

  @Test
  @Tag("slow")
  void inACluster_deadLocksOfOtherShardsAreSwept() throws Exception {
    String sessionTable = ShardKeys.inCluster("hf", 0).sessions();
    try (RedisCluster cluster = RedisCluster.builder().replicas(0).start();
        RawRedis raw = cluster.primaryOf(sessionTable).orElseThrow().raw()) {
      simulateCrashedClient(cluster.uri(), raw, sessionTable);
      long limit = reduceMemoryLimit(raw);
      String name =
          IntStream.range(0, 1_000)
              .mapToObj(i -> "new" + i)
              .filter(n -> SlotHash.getSlot(n) % 16 == 1)
              .findFirst()
              .orElseThrow();
      assertThat(cluster.primaryOf(ShardKeys.inCluster("hf", 1).sessions()))
          .isEqualTo(cluster.primaryOf(sessionTable));
      try (LockClient client = lenientBuilder(cluster.uri()).connect()) {
        awaitAcquired(() -> client.lock(name).tryLock());
        // The first client records the server in each of the 16 shards.
        await().atMost(WAIT_TIMEOUT).until(() -> keyCount(raw) <= 16 * PERMANENT_KEYS + 1);
        assertThat(usedMemory(raw)).isLessThan(limit);
      }
    }
  }

  /**
   * Retries the attempt, because one call waits only briefly for the sweep, which may take longer
   * on a busy machine.
   */
  private static void awaitAcquired(Callable<Boolean> attempt) {
    await().atMost(WAIT_TIMEOUT).ignoreException(StoreRefusedException.class).until(attempt);
  }

  /** Leaves the locks of a client whose session has only just expired. */
  private static void simulateCrashedClient(String uri, RawRedis raw, String sessionTable)
      throws Exception {
    try (Peer peer = Peer.connect(uri + Peer.LONG_TIMEOUT, "killed")) {
      List<CompletableFuture<?>> calls =
          IntStream.range(0, LOCKS)
              .<CompletableFuture<?>>mapToObj(i ->
                  peer.session()
                      .request(Peer.tryOnceRequest("r" + i, PADDING + i))
                      .toCompletableFuture())
              .toList();
      calls.forEach(call -> assertThat(call).succeedsWithin(WAIT_TIMEOUT));
      expireSession(peer, raw, sessionTable);
    }
    assertThat(keyCount(raw)).isBetween((long) LOCKS, PERMANENT_KEYS + LOCKS);
  }

  private static void expireSession(Peer peer, RawRedis raw, String sessionTable) {
    raw.command("HSET", sessionTable, peer.session().id(), "1000000000000 0000030000 1");
  }

  private static long reduceMemoryLimit(RawRedis raw) {
    long limit = usedMemory(raw) - EXCESS_BYTES;
    raw.command("CONFIG", "SET", "maxmemory", Long.toString(limit));
    assertThatThrownBy(() -> raw.command("SET", "{hf:0.61}probe", "")).hasMessageContaining("OOM");
    return limit;
  }

  private static void assertFull(LockClient client) {
    assertThatThrownBy(() -> client.lock("one-more").tryLock())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("OOM");
  }

  private static long usedMemory(RawRedis raw) {
    return Long.parseLong(Objects.requireNonNull(raw.info("memory").get("used_memory")));
  }

  private static long keyCount(RawRedis raw) {
    return (Long) Objects.requireNonNull(raw.command("DBSIZE"));
  }
}
