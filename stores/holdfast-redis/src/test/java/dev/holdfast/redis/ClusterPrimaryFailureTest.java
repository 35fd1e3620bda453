package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisErrorException;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The failure of one Redis Cluster primary affects only the locks of its own shards. A shard is a
 * group of lock names that share one hash slot and one session per client.
 */
// Closing the client releases any locks that a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class ClusterPrimaryFailureTest {

  private static final Duration TTL = Duration.ofSeconds(5);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int SHARDS = ShardKeys.shardCount(true);

  private static RedisCluster cluster;

  private LockClient client;

  /**
   * Starts a cluster without replicas and with a long node timeout, so that no failover happens.
   */
  @BeforeAll
  static void start() {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    cluster = RedisCluster.builder().replicas(0).nodeTimeout(Duration.ofMinutes(2)).start();
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void connect() {
    client =
        LockClient.builder(cluster.uri() + "?connectTimeout=5s&longestTtl=0s")
            .sessionTtl(TTL)
            .connect();
  }

  @AfterEach
  void close() {
    client.close();
  }

  private static String sessionTable(int shard) {
    return ShardKeys.inCluster("hf", shard).sessions();
  }

  private static String lockNameInShard(String prefix, int shard) {
    for (int i = 0; ; i++) {
      String name = prefix + "-" + shard + "-" + i;
      if (ShardKeys.shardOf(name, SHARDS) == shard) {
        return name;
      }
    }
  }

  private static RedisServer primaryOf(int shard) {
    return await()
        .atMost(TIMEOUT)
        .until(() -> cluster.primaryOf(sessionTable(shard)), Optional::isPresent)
        .orElseThrow();
  }

  /**
   * Acquires one lock per shard. The result maps {@code true} to the leases that {@code server}
   * stores, and {@code false} to the others.
   */
  private Map<Boolean, List<Lease>> acquireOneLockPerShard(String prefix, RedisServer server)
      throws Exception {
    List<Lease> onServer = new ArrayList<>();
    List<Lease> others = new ArrayList<>();
    for (int shard = 0; shard < SHARDS; shard++) {
      boolean storedOnServer = primaryOf(shard) == server;
      (storedOnServer ? onServer : others)
          .add(client.lock(lockNameInShard(prefix, shard)).acquire(TIMEOUT));
    }
    assertThat(onServer).isNotEmpty();
    assertThat(others).hasSizeGreaterThan(onServer.size());
    return Map.of(true, onServer, false, others);
  }

  private static boolean allHeld(List<Lease> leases) {
    return leases.stream().allMatch(Lease::isHeld);
  }

  private static boolean noneHeld(List<Lease> leases) {
    return leases.stream().noneMatch(Lease::isHeld);
  }

  private static void closeHeldAndLost(List<Lease> held, List<Lease> lost) {
    held.forEach(Lease::close);
    lost.forEach(lease -> assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class));
  }

  /** Waits a full TTL, so that every session must have been renewed. */
  private static void assertStayHeld(List<Lease> leases) {
    await().during(TTL).atMost(TIMEOUT).until(() -> allHeld(leases));
  }

  @Test
  @Tag("full")
  void frozenPrimary_doesNotAffectLocksOnOtherPrimaries() throws Exception {
    RedisServer frozen = primaryOf(0);
    Map<Boolean, List<Lease>> leases = acquireOneLockPerShard("frozen", frozen);
    frozen.pause();
    try {
      await().atMost(TIMEOUT).until(() -> noneHeld(leases.get(true)));
      assertStayHeld(leases.get(false));
      assertThatThrownBy(
              () -> client.lock(lockNameInShard("while-frozen", 0)).tryLock(Duration.ofSeconds(1)))
          .isInstanceOf(StoreUnavailableException.class);
      int otherShard = ShardKeys.shardOf(leases.get(false).get(0).name(), SHARDS);
      client.lock(lockNameInShard("meanwhile", otherShard)).acquire(TIMEOUT).close();
    } finally {
      frozen.resume();
    }
    closeHeldAndLost(leases.get(false), leases.get(true));
    Lease lost = leases.get(true).get(0);
    try (Lease reacquired = acquireAfterRecovery(lost.name())) {
      assertThat(reacquired.fencingToken()).isGreaterThan(lost.fencingToken());
    }
  }

  private Lease acquireAfterRecovery(String name) {
    return await()
        .atMost(TIMEOUT)
        .ignoreException(StoreUnavailableException.class)
        .until(() -> client.lock(name).tryAcquire(Duration.ofSeconds(2)), Optional::isPresent)
        .orElseThrow();
  }

  /** How a primary loses its data. */
  enum DataLoss {
    FLUSHED,
    RESTARTED
  }

  @ParameterizedTest
  @EnumSource(DataLoss.class)
  @CiCases("FLUSHED")
  void primaryLosesData_onlyItsLocksAreLost_andTokensKeepIncreasing(DataLoss dataLoss)
      throws Exception {
    RedisServer primary = primaryOf(0);
    Map<Boolean, List<Lease>> leases = acquireOneLockPerShard(dataLoss.name(), primary);
    switch (dataLoss) {
      case FLUSHED -> {
        try (RawRedis raw = primary.raw()) {
          raw.command("FLUSHALL");
        }
      }
      case RESTARTED -> {
        primary.kill();
        // The server has saved only its cluster configuration, so it restarts without keys.
        primary.restartWithData();
      }
    }
    await().atMost(TIMEOUT).until(() -> noneHeld(leases.get(true)));
    assertStayHeld(leases.get(false));
    closeHeldAndLost(leases.get(false), leases.get(true));
    for (Lease lost : leases.get(true)) {
      try (Lease reacquired = acquireAfterRecovery(lost.name())) {
        assertThat(reacquired.fencingToken()).isGreaterThan(lost.fencingToken());
      }
    }
  }

  @Test
  void unassignedSlot_isReportedAsUnavailable_notAsLocked() throws Exception {
    RedisServer primary = primaryOf(3);
    DistributedLock lock = client.lock(lockNameInShard("unassigned", 3));
    lock.acquire(TIMEOUT).close();
    try (RawRedis raw = primary.raw()) {
      String slot = String.valueOf(raw.command("CLUSTER", "KEYSLOT", sessionTable(3)));
      raw.command("CLUSTER", "DELSLOTS", slot);
      try {
        // The error comes from the server, or from the client's slot map.
        assertThatThrownBy(lock::tryLock)
            .isInstanceOf(StoreUnavailableException.class)
            .message()
            .containsAnyOf("CLUSTERDOWN", "no longer serves the shard");
        assertThatThrownBy(() -> lock.tryLock(Duration.ofMillis(300)))
            .isInstanceOf(StoreUnavailableException.class);
      } finally {
        raw.command("CLUSTER", "ADDSLOTS", slot);
      }
    }
    acquireAfterRecovery(lock.name()).close();
  }

  @Test
  void primaryOutOfMemory_refusesAcquires_andAllowsReleases() throws Exception {
    RedisServer primary = primaryOf(0);
    Map<Boolean, List<Lease>> leases = acquireOneLockPerShard("full", primary);
    try (RawRedis raw = primary.raw()) {
      raw.command("CONFIG", "SET", "maxmemory", "1");
      try {
        assertThatThrownBy(() -> client.lock(lockNameInShard("out-of-memory", 0)).tryLock())
            .isInstanceOf(StoreRefusedException.class)
            .hasMessageContaining("OOM");
        assertStayHeld(leases.values().stream().flatMap(List::stream).collect(Collectors.toList()));
        leases.get(true).forEach(Lease::close);
      } finally {
        raw.command("CONFIG", "SET", "maxmemory", "0");
      }
    }
    leases.get(false).forEach(Lease::close);
  }

  @Test
  void flushedScripts_areResent() throws Exception {
    DistributedLock lock = client.lock(lockNameInShard("scripts", 0));
    lock.acquire(TIMEOUT).close();
    for (RedisServer server : cluster.servers()) {
      try (RawRedis raw = server.raw()) {
        raw.command("SCRIPT", "FLUSH");
      }
    }
    lock.acquire(TIMEOUT).close();
  }

  private static boolean isBusy(RedisServer server) {
    try (RawRedis raw = server.raw()) {
      raw.command("PING");
      return false;
    } catch (RedisErrorException busy) {
      return true;
    }
  }

  @Test
  void serverBusyWithAScript_isReportedAsUnavailable_notAsLocked() throws Exception {
    RedisServer primary = primaryOf(0);
    try (RawRedis raw = primary.raw();
        RawRedis looping = primary.raw();
        Lease held = client.lock(lockNameInShard("long-script", 0)).acquire(TIMEOUT)) {
      raw.command("CONFIG", "SET", "lua-time-limit", "50");
      looping.send("EVAL", "while true do end", "0");
      await().atMost(TIMEOUT).until(() -> isBusy(primary));
      try {
        assertThatThrownBy(() -> client.lock(lockNameInShard("while-it-runs", 0)).tryLock())
            .isInstanceOf(StoreUnavailableException.class)
            .hasMessageContaining("BUSY Redis is busy running a script");
      } finally {
        raw.command("SCRIPT", "KILL");
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> raw.command("PING") != null);
        raw.command("CONFIG", "SET", "lua-time-limit", "5000");
      }
      assertThat(held.isHeld()).isTrue();
    }
  }
}
