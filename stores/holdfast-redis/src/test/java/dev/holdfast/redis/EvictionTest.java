package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A full Redis server that is also used as a cache must not evict the state of any primitive. */
class EvictionTest {

  @ParameterizedTest
  @CsvSource({
    "EMBEDDED_6_2, volatile-lru",
    "DISTRIBUTION, volatile-lru",
    "DISTRIBUTION, volatile-lfu",
    "DISTRIBUTION, volatile-random",
    "DISTRIBUTION, volatile-ttl"
  })
  void volatilePolicy_keepsHoldersQueuesAndLatches(RedisVersion version, String policy)
      throws Exception {
    try (RedisServer server =
            RedisServer.builder()
                .version(version.assumeAvailable())
                .config("maxmemory-policy " + policy)
                .start();
        RawRedis raw = server.raw();
        LockClient a = LockClient.connect(server.uri() + Peer.LONG_TIMEOUT);
        LockClient b = LockClient.connect(server.uri() + Peer.LONG_TIMEOUT)) {
      Lease mutex = a.lock("mutex").acquire();
      CompletableFuture<Lease> queued = b.lock("mutex").acquireAsync();
      Lease first = b.lock("handed-off").acquire();
      CompletableFuture<Lease> second = a.lock("handed-off").acquireAsync();
      a.multiLock(a.lock("one"), a.lock("two")).lock();
      a.readWriteLock("read").readLock().lock();
      assertThat(a.readWriteLock("downgraded").writeLock().tryLock()).isTrue();
      a.readWriteLock("downgraded").readLock().lock();
      a.readWriteLock("downgraded").writeLock().unlock();
      a.semaphore("permits").trySetPermits(1);
      assertThat(a.semaphore("permits").tryAcquire()).isPresent();
      a.countDownLatch("zero").trySetCount(0);
      a.countDownLatch("ended").trySetCount(1);
      a.countDownLatch("ended").countDown();
      a.countDownLatch("open").trySetCount(2);
      a.countDownLatch("open").countDown();
      CompletableFuture<Void> opened = b.countDownLatch("open").awaitAsync();
      for (String key : List.of("q:mutex", "q:handed-off", "dw:open")) {
        await().until(() -> raw.command("EXISTS", "{hf:0}:" + key).equals(1L));
      }
      first.close();
      Peer.get(second);
      List<String> before = keys(raw);

      evictEveryKeyWithATtl(raw);

      for (String name : List.of("handed-off", "one", "two", "read", "downgraded")) {
        assertThat(b.lock(name).tryLock()).as("second holder of %s", name).isFalse();
      }
      assertThat(b.semaphore("permits").tryAcquire()).isEmpty();
      assertThat(keys(raw)).isEqualTo(before);
      assertThat(queued).isNotDone();
      mutex.close();
      Peer.get(queued).close();
      a.countDownLatch("open").countDown();
      Peer.get(opened);
    }
  }

  private static void evictEveryKeyWithATtl(RawRedis raw) {
    raw.command("SET", "cached", "value", "EX", "3600");
    raw.command("CONFIG", "SET", "maxmemory", "1");
    await().until(() -> raw.info("keyspace").get("db0").contains("expires=0,"));
    raw.command("CONFIG", "SET", "maxmemory", "0");
  }

  private static List<String> keys(RawRedis raw) {
    return ((List<?>) raw.command("KEYS", "*")).stream().map(String::valueOf).sorted().toList();
  }
}
