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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The sweep, which removes abandoned locks from Redis, must keep the locks that other Holdfast
 * versions hold.
 */
@Tag("slow")
class MixedSweepTest implements UsesReleases {

  @ParameterizedTest
  @MethodSource("dev.holdfast.verification.compat.Version#pairs")
  void sweep_keepsTheLockOfAnotherVersion(Version holding, Version sweeping) throws Exception {
    SteppableClock.assumeAvailable();
    try (RedisServer server = RedisServer.builder().steppableClock().start();
        RawRedis redis = server.raw();
        LockClient holder = holding.connect(uri(server));
        LockClient current = LockClient.connect(uri(server))) {
      Lease first = current.lock("k").acquire(ZERO);
      Future<Lease> waiting = holder.lock("k").acquireAsync();
      await().until(() -> current.lock("k").inspect().queue().size() == 1);
      first.close();
      // Closing the lease throws if the sweep has removed the lock's key.
      try (Lease held = waiting.get(30, TimeUnit.SECONDS)) {
        Object entryBeforeSweep = sweepIndexEntry(redis);
        assertThat(entryBeforeSweep).isNotNull();
        server.stepClock(Duration.ofMinutes(2));
        try (LockClient sweeper = sweeping.connect(uri(server))) {
          sweeper.lock("opens-a-session").acquire(ZERO).close();
          await().until(() -> !entryBeforeSweep.equals(sweepIndexEntry(redis)));
          assertThat(sweeper.lock("k").tryAcquire(ZERO)).isEmpty();
        }
      }
    }
  }

  @Test
  void closingAClientWithManyLocks_grantsThemToWaitersOfTheRelease() throws Exception {
    try (RedisServer server = RedisServer.start();
        LockClient older = Version.RELEASED.connect(uri(server));
        LockClient current = LockClient.connect(uri(server))) {
      for (int i = 0; i < 1100; i++) {
        assertThat(current.lock("k" + i).tryLock()).isTrue();
      }
      Future<Lease> queued = older.lock("k0").acquireAsync();
      await().until(() -> current.lock("k0").inspect().queue().size() == 1);
      Future<Lease> racing = older.lock("k1").acquireAsync();
      current.close();
      // With this TTL, waiters do not poll within 30 s, so only a notification can complete these
      // waits.
      queued.get(30, TimeUnit.SECONDS).close();
      racing.get(30, TimeUnit.SECONDS).close();
      assertThat(older.lock("k2").tryAcquire(ZERO)).isPresent();
    }
  }

  private static String uri(RedisServer server) {
    return server.uri() + "?ttl=10m&timeout=30s&connectTimeout=1m";
  }

  private static Object sweepIndexEntry(RawRedis redis) {
    return redis.command("HGET", "{hf:0}:s", "{hf:0}:l:k");
  }
}
