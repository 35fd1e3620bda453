package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientStatus;
import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.SlotMigration;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls that a server rejects while it hands its data over to another. */
@Tag("slow")
class HandoverTest {

  private static final Duration WAIT = Duration.ofSeconds(30);

  private final ExecutorService threads = Executors.newCachedThreadPool();

  @BeforeEach
  void requireServer() {
    RedisVersion.DISTRIBUTION.assumeAvailable();
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
  }

  private static void awaitInfo(RedisServer server, String text) {
    try (RawRedis raw = server.raw()) {
      await().atMost(WAIT).until(() -> String.valueOf(raw.command("INFO")).contains(text));
    }
  }

  private static boolean isAttached(LockClient client) {
    return client.status().sessions().stream().allMatch(ClientStatus.Session::attached);
  }

  private static void save(RedisServer server) {
    try (RawRedis raw = server.raw()) {
      raw.command("SAVE");
    }
  }

  private static void awaitWrite(RedisServer server) {
    try (RawRedis raw = server.raw()) {
      await()
          .atMost(WAIT)
          .until(() -> !raw.command("INFO").toString().contains("rdb_changes_since_last_save:0"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"?longestTtl=0s", "?layout=redisson"})
  void slotMigration_failsNeitherAReleaseNorAnAttemptWithoutWait(String options) throws Exception {
    String sessions =
        ShardKeys.inCluster("hf", ShardKeys.shardOf("{n}", ShardKeys.shardCount(true))).sessions();
    try (RedisCluster cluster = RedisCluster.builder().replicas(0).nodeTimeout(WAIT).start();
        LockClient client = LockClient.connect(cluster.uri() + options)) {
      Lease held = client.lock("{n}held").acquire(WAIT);
      RedisServer from = cluster.primaryOf(sessions).orElseThrow();
      RedisServer to =
          cluster.primaries().stream().filter(server -> server != from).findFirst().orElseThrow();
      SlotMigration migration = cluster.slotMigration(sessions, from, to).begin();

      Future<Optional<Lease>> attempt =
          threads.submit(() -> client.lock("{n}free").tryAcquire(Duration.ZERO));
      var release = held.closeAsync();
      awaitInfo(from, "errorstat_TRYAGAIN");
      migration.complete();

      release.get();
      attempt.get().orElseThrow().close();
    }
  }

  @Test
  void slotMigration_hidesNoLoss() throws Exception {
    String sessions =
        ShardKeys.inCluster("hf", ShardKeys.shardOf("{n}", ShardKeys.shardCount(true))).sessions();
    try (RedisCluster cluster = RedisCluster.builder().replicas(0).nodeTimeout(WAIT).start();
        LockClient client = LockClient.connect(cluster.uri() + "?ttl=10m&longestTtl=0s")) {
      Lease held = client.lock("{n}held").acquire(WAIT);
      RedisServer from = cluster.primaryOf(sessions).orElseThrow();
      RedisServer to =
          cluster.primaries().stream().filter(server -> server != from).findFirst().orElseThrow();
      try (RawRedis raw = from.raw()) {
        ((List<?>) raw.command("KEYS", "*:l:*")).forEach(key -> raw.command("DEL", key.toString()));
      }
      SlotMigration migration = cluster.slotMigration(sessions, from, to).begin();

      var release = held.closeAsync();
      awaitInfo(from, "errorstat_TRYAGAIN");
      // A retry whose reply the end of the migration discards would count as released.
      migration.completeAtomically();

      assertThatThrownBy(release::get).hasCauseInstanceOf(ReleaseUnknownException.class);
    }
  }

  @Test
  void pendingReleaseOfAHandoffThatWasLost_fails() throws Exception {
    try (RedisServer server = RedisServer.builder().version(RedisVersion.DISTRIBUTION).start();
        LockClient first = LockClient.connect(server.uri());
        LockClient second = LockClient.connect(server.uri())) {
      Lease earlier = first.lock("n").acquire(WAIT);
      var waiting = second.lock("n").acquireAsync(WAIT).toCompletableFuture();
      await().atMost(WAIT).until(() -> !first.lock("n").inspect().queue().isEmpty());
      save(server);
      earlier.close();
      // Its recovery would repeat the handoff.
      first.close();
      Lease held = waiting.get();
      server.kill();

      var release = held.closeAsync();
      server.restartWithData();

      assertThatThrownBy(release::get).hasCauseInstanceOf(ReleaseUnknownException.class);
    }
  }

  @ParameterizedTest
  @CsvSource({"'', false", "'', true", "&layout=redisson, false"})
  @CiCases("'', false")
  void extensionThatTheServerLost_isRepeated(String options, boolean multi) throws Exception {
    try (RedisServer server = RedisServer.builder().version(RedisVersion.DISTRIBUTION).start();
        LockClient holder = LockClient.connect(server.uri() + "?ttl=10m&longestTtl=0s" + options);
        LockClient other = LockClient.connect(server.uri() + "?ttl=10m&longestTtl=0s" + options)) {
      DistributedLock lock =
          multi ? holder.multiLock(holder.lock("m"), holder.lock("n")) : holder.lock("n");
      assertThat(lock.tryLock(WAIT, Duration.ofSeconds(8))).isTrue();
      save(server);
      assertThat(lock.tryLock(WAIT, Duration.ofMinutes(5))).isTrue();

      server.kill();
      server.restartWithData();

      assertThat(other.lock("n").tryAcquire(Duration.ofSeconds(9))).isEmpty();
      lock.unlock();
      lock.unlock();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "&layout=redisson"})
  @Tag("full")
  void extensionThatTheServerLost_isRepeatedWhileReplicasAreMissing(String options)
      throws Exception {
    try (RedisServer server =
            RedisServer.builder()
                .version(RedisVersion.DISTRIBUTION)
                .config("repl-diskless-sync-delay 0")
                .start();
        RedisServer replica =
            RedisServer.builder().version(RedisVersion.DISTRIBUTION).replicaOf(server).start()) {
      try (RawRedis raw = server.raw()) {
        // A replica can be online for a second before it receives writes.
        raw.command("SET", "replicated", "1");
        await().atMost(WAIT).until(() -> raw.command("WAIT", "1", "500").equals(1L));
      }
      String uri = server.uri() + "?ttl=10m&longestTtl=0s" + options;
      try (LockClient holder =
              LockClient.connect(uri + "&minReplicas=1&minReplicasTimeout=1500ms");
          LockClient other = LockClient.connect(uri)) {
        DistributedLock lock = holder.lock("n");
        assertThat(lock.tryLock(WAIT, Duration.ofSeconds(15))).isTrue();
        save(server);
        assertThat(lock.tryLock(WAIT, Duration.ofMinutes(5))).isTrue();

        replica.kill();
        server.kill();
        server.restartWithData();

        assertThat(other.lock("n").tryAcquire(Duration.ofSeconds(16))).isEmpty();
        assertThat(lock.currentLease().orElseThrow().isHeld()).isTrue();
        try (RawRedis raw = server.raw()) {
          // The hash is all that Redisson's clients see.
          assertThat(raw.command("EXISTS", "n")).isEqualTo(options.isEmpty() ? 0L : 1L);
        }
      }
    }
  }

  @Test
  @Tag("full")
  void extensionThatIsLostWhileTheOtherStoreOfAMoveResponds_isRepeated() throws Exception {
    // A pause would outlast the lease, and hide whether the extension is stored.
    String options = "?ttl=10m&timeout=30s&longestTtl=0s";
    try (RedisServer previous = RedisServer.builder().version(RedisVersion.DISTRIBUTION).start();
        RedisServer next = RedisServer.builder().version(RedisVersion.DISTRIBUTION).start();
        RawRedis nextAdmin = next.raw();
        LockClient holder =
            LockClient.builder(next.uri() + options)
                .previousStore(previous.uri() + options)
                .connect();
        LockClient other = LockClient.connect(previous.uri() + options)) {
      DistributedLock lock = holder.lock("n");
      assertThat(lock.tryLock(WAIT, Duration.ofSeconds(15))).isTrue();
      save(previous);
      nextAdmin.command("CLIENT", "PAUSE", "30000", "WRITE");
      Future<?> failover =
          threads.submit(() -> {
            awaitWrite(previous);
            previous.kill();
            await().atMost(WAIT).until(() -> !isAttached(holder));
            previous.restartWithData();
            await().atMost(WAIT).until(() -> isAttached(holder));
            return nextAdmin.command("CLIENT", "UNPAUSE");
          });

      assertThat(lock.tryLock(WAIT, Duration.ofMinutes(5))).isTrue();
      failover.get();

      assertThat(other.lock("n").tryAcquire(Duration.ofSeconds(16))).isEmpty();
      lock.unlock();
      lock.unlock();
    }
  }

  /** Failing over twice makes the address lead to the primary again, as a redirection would. */
  @ParameterizedTest
  @ValueSource(strings = {"redis:", "redis-plain:"})
  void failoverCommand_losesNoLease_andFailsNoRelease(String scheme) throws Exception {
    try (RedisServer first =
            RedisServer.builder()
                .version(RedisVersion.DISTRIBUTION)
                .config("repl-diskless-sync-delay 0")
                .start();
        RedisServer second =
            RedisServer.builder().version(RedisVersion.DISTRIBUTION).replicaOf(first).start();
        RawRedis firstAdmin = first.raw();
        RawRedis secondAdmin = second.raw();
        LockClient client = LockClient.connect(first.uri().replace("redis:", scheme))) {
      awaitInfo(first, "state=online");
      Lease kept = client.lock("kept").acquire(WAIT);
      Lease held = client.lock("held").acquire(WAIT);
      firstAdmin.command("FAILOVER");
      awaitInfo(second, "state=online");

      var release = held.closeAsync();
      awaitInfo(first, "errorstat_READONLY");
      secondAdmin.command("FAILOVER");

      release.get();
      kept.close();
    }
  }

  @Test
  void pendingReleaseOfAGrantThatWasLost_staysUnknown() throws Exception {
    try (RedisServer server = RedisServer.builder().version(RedisVersion.DISTRIBUTION).start();
        LockClient client = LockClient.connect(server.uri() + "?longestTtl=0s")) {
      Lease held = client.lock("n").acquire(WAIT);
      server.kill();
      var release = held.closeAsync();
      server.restartWithoutData();

      assertThatThrownBy(release::get).hasCauseInstanceOf(ReleaseUnknownException.class);
    }
  }
}
