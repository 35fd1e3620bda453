package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.SlotMigration;
import dev.holdfast.verification.scenario.Shards;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A contended lock has at most one holder while its Redis Cluster slot migrates key by key. */
@Tag("slow")
@ParameterizedClass
@EnumSource(RedisVersion.class)
class PartlyMigratedSlotTest {

  private static final Duration TTL = Duration.ofSeconds(5);

  private static final int CLIENTS = 3;

  /**
   * How long each holder keeps the lock: long enough that a second, concurrent holder would be
   * detected.
   */
  private static final long WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

  @Parameter RedisVersion version;

  private final AtomicInteger holders = new AtomicInteger();
  private final AtomicInteger maxHolders = new AtomicInteger();
  private final AtomicInteger acquisitions = new AtomicInteger();
  private final AtomicBoolean stop = new AtomicBoolean();

  @Test
  void contendedLockInAMigratingSlot_hasOneHolder_andIsFreeAfterwards() throws Exception {
    String name = Shards.name("moving", 0);
    ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
    List<LockClient> clients = new ArrayList<>();
    try (RedisCluster cluster =
        RedisCluster.builder()
            .servers(server -> server.version(version.assumeAvailable()))
            .replicas(0)
            .start()) {
      List<Future<Void>> workers = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        LockClient client =
            LockClient.builder(cluster.uri() + "?longestTtl=0s").sessionTtl(TTL).connect();
        clients.add(client);
        DistributedLock lock = i == 0 ? client.fairLock(name) : client.lock(name);
        workers.add(threads.submit(worker(lock)));
      }
      awaitAcquisitions(20);
      migrateKeyByKey(cluster, name);
      awaitAcquisitions(20);
      migrateKeyByKey(cluster, name);
      awaitAcquisitions(20);
      stop.set(true);
      for (Future<Void> worker : workers) {
        worker.get(30, TimeUnit.SECONDS);
      }
      assertThat(maxHolders).hasValue(1);
      clients.get(0).lock(name).acquire(TestTimeouts.LONG).close();
      clients.forEach(LockClient::close);
      assertThat(leftoverLockKeys(cluster)).isEmpty();
    } finally {
      stop.set(true);
      threads.shutdownNow();
    }
  }

  private Callable<Void> worker(DistributedLock lock) {
    return () -> {
      while (!stop.get()) {
        try {
          if (lock.tryLock(TestTimeouts.LONG)) {
            holdAndUnlock(lock);
          }
        } catch (StoreUnavailableException duringMigration) {
          // Expected during the migration; the next iteration retries.
        }
      }
      return null;
    };
  }

  private void holdAndUnlock(DistributedLock lock) {
    maxHolders.accumulateAndGet(holders.incrementAndGet(), Math::max);
    acquisitions.incrementAndGet();
    LockSupport.parkNanos(WORK_NANOS);
    holders.decrementAndGet();
    try {
      lock.unlock();
    } catch (ReleaseUnknownException duringMigration) {
      // The release is retried in the background until the slot has migrated.
    }
  }

  private void awaitAcquisitions(int count) {
    int before = acquisitions.get();
    await().atMost(TestTimeouts.LONG).until(() -> acquisitions.get() - before >= count);
  }

  private static void migrateKeyByKey(RedisCluster cluster, String name) {
    ShardKeys keys = ShardKeys.inCluster("hf", 0);
    RedisServer from = cluster.primaryOf(keys.sessions()).orElseThrow();
    RedisServer to =
        cluster.primaries().stream().filter(server -> server != from).findFirst().orElseThrow();
    SlotMigration migration = cluster.slotMigration(keys.sessions(), from, to).begin();
    for (String key : keys.lock(new ResourceId(ResourceKind.LOCK, name)).forRequests()) {
      migration.migrateKeys(key);
    }
    migration.complete();
  }

  private static List<String> leftoverLockKeys(RedisCluster cluster) {
    List<String> keys = new ArrayList<>();
    for (RedisServer server : cluster.primaries()) {
      try (RawRedis raw = server.raw()) {
        if (raw.command("KEYS", "*}:[lqwh]:*") instanceof List<?> found) {
          found.forEach(key -> keys.add(String.valueOf(key)));
        }
      }
    }
    return keys;
  }
}
