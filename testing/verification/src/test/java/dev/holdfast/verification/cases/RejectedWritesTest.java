package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A server that rejects writes, because it has become a replica or is loading its data, is never
 * mistaken for a busy lock.
 */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class RejectedWritesTest {

  private static final Duration TTL = Duration.ofSeconds(60);
  private static final int KEYS = 20_000;

  private static LockClient withoutPause(RedisFixture fixture) {
    return fixture.add(
        LockClient.builder(fixture.server().uri() + "?longestTtl=0s").sessionTtl(TTL).connect());
  }

  @Test
  void serverBecameReplica_callsFail_untilItIsPrimaryAgain() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      LockClient client = withoutPause(fixture);
      DistributedLock held = client.lock("held");
      held.lock();
      RawRedis raw = fixture.raw();

      // Become a replica of a port where nothing listens, because a real primary would replace this
      // server's data.
      raw.command("REPLICAOF", "127.0.0.1", "1");

      for (int i = 0; i < 5; i++) {
        assertThatThrownBy(() -> client.lock("k").tryLock())
            .isInstanceOf(StoreUnavailableException.class);
      }
      raw.command("REPLICAOF", "NO", "ONE");
      await().atMost(TestTimeouts.LONG).ignoreExceptions().until(() -> client.lock("k").tryLock());
      assertThat(held.isHeldByCurrentThread()).isTrue();
      held.unlock();
    }
  }

  @Test
  void serverIsLoading_callsFail_untilItHasLoaded() throws Exception {
    RedisServer server =
        RedisServer.builder()
            // Redis 6.2 refuses CONFIG SET while it is loading.
            .version(RedisVersion.DISTRIBUTION.assumeAvailable())
            .config("enable-debug-command local")
            // At 10 ms per key, loading outlasts the test unless the delay is removed. Meanwhile,
            // the server replies LOADING to clients after about every key.
            .config("key-load-delay 10000")
            .config("loading-process-events-interval-bytes 1024")
            .config("rdbcompression no")
            .start();
    try (RedisFixture fixture = RedisFixture.with(server)) {
      LockClient client = withoutPause(fixture);
      DistributedLock held = client.lock("held");
      held.lock();
      try (RawRedis raw = server.raw()) {
        raw.command("DEBUG", "POPULATE", Integer.toString(KEYS), "filler", "1000");
      }

      var restart =
          fixture.start(() -> {
            server.restartWithData();
            return true;
          });
      int call = 0;
      String failure = "";
      // A call that loses its connection waits for a new one, so it can outlast a short load.
      // A new name each time, because a reentrant call would not reach the server.
      while (!failure.contains("LOADING") && !restart.future().isDone()) {
        failure = assertFailsOrAcquires(client.lock("k" + call++));
      }
      assertThat(failure).contains("LOADING");

      fixture.raw().command("CONFIG", "SET", "key-load-delay", "0");
      while (!restart.future().isDone()) {
        assertFailsOrAcquires(client.lock("k" + call++));
      }
      assertThat(restart.result()).isTrue();

      await()
          .atMost(TestTimeouts.LONG)
          .ignoreExceptions()
          .until(() -> client.lock("after").tryLock());
      assertThat(held.isHeldByCurrentThread()).isTrue();
      held.unlock();
    }
  }

  /**
   * Asserts that {@code tryLock} on a free lock throws or succeeds, because false would wrongly
   * imply another holder. Returns the failure as text, or an empty string after a success.
   */
  private static String assertFailsOrAcquires(DistributedLock lock) {
    boolean acquired;
    try {
      acquired = lock.tryLock();
    } catch (HoldfastException failure) {
      return failure.toString();
    }
    assertThat(acquired).as("tryLock on a free lock").isTrue();
    return "";
  }
}
