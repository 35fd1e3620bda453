package dev.holdfast.verification.compat;

import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.SteppableClock;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Released clients do not maintain the index of the Redis sweep; their locks must survive it. */
@Tag("slow")
class MixedSweepTest {

  @Test
  void sweep_keepsTheLockOfAReleasedClient() throws Exception {
    SteppableClock.assumeAvailable();
    try (RedisServer server = RedisServer.builder().steppableClock().start();
        RawRedis redis = server.raw();
        LockClient released = Version.RELEASED.connect(uri(server));
        LockClient current = LockClient.connect(uri(server))) {
      Lease first = current.lock("k").acquire(ZERO);
      Future<Lease> waiting = released.lock("k").acquireAsync();
      await().until(() -> current.lock("k").inspect().queue().size() == 1);
      first.close();
      // Closing the lease throws if its record was removed.
      try (Lease held = waiting.get(30, TimeUnit.SECONDS)) {
        Object indexed = indexEntry(redis);
        assertThat(indexed).isNotNull();
        server.stepClock(Duration.ofMinutes(2));
        try (LockClient sweeper = LockClient.connect(uri(server))) {
          sweeper.lock("opens-a-session").acquire(ZERO).close();
          await().until(() -> !indexed.equals(indexEntry(redis)));
          assertThat(sweeper.lock("k").tryAcquire(ZERO)).isEmpty();
        }
      }
    }
  }

  @Test
  void closeWithManyLocks_servesReleasedWaiters() throws Exception {
    try (RedisServer server = RedisServer.start();
        LockClient released = Version.RELEASED.connect(uri(server));
        LockClient current = LockClient.connect(uri(server))) {
      for (int i = 0; i < 1100; i++) {
        var unused = current.lock("k" + i).acquire(ZERO);
      }
      Future<Lease> queued = released.lock("k0").acquireAsync();
      await().until(() -> current.lock("k0").inspect().queue().size() == 1);
      Future<Lease> racing = released.lock("k1").acquireAsync();
      current.close();
      // The TTL puts the fallback poll beyond these waits.
      queued.get(30, TimeUnit.SECONDS).close();
      racing.get(30, TimeUnit.SECONDS).close();
      assertThat(released.lock("k2").tryAcquire(ZERO)).isPresent();
    }
  }

  private static String uri(RedisServer server) {
    return server.uri() + "?ttl=10m&timeout=30s&connectTimeout=1m";
  }

  private static Object indexEntry(RawRedis redis) {
    return redis.command("HGET", "{hf:0}:s", "{hf:0}:l:k");
  }
}
