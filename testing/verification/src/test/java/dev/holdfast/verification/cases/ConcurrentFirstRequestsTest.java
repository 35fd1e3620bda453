package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A new client's concurrent requests share one session. */
class ConcurrentFirstRequestsTest {

  private static final int ROUNDS = 10;
  private static final int NAMES = 6;

  @Test
  void concurrentFirstRequests_shareOneSession() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RawRedis raw = fixture.raw();
      for (int round = 0; round < ROUNDS; round++) {
        try (LockClient client = LockClient.connect(fixture.server().uri())) {
          List<CompletableFuture<Lease>> all = new ArrayList<>();
          for (int i = 0; i < NAMES; i++) {
            all.add(client.lock("k" + i).acquireAsync(Duration.ofSeconds(10)));
          }
          for (CompletableFuture<Lease> pending : all) {
            pending.get(TestTimeouts.LONG.toSeconds(), TimeUnit.SECONDS);
          }
          assertThat(sessionCount(raw)).isEqualTo(1);
          for (CompletableFuture<Lease> pending : all) {
            pending.join().close();
          }
        }
        assertThat(sessionCount(raw)).isZero();
        assertThat(fixture.lockKeys()).isEmpty();
      }
    }
  }

  /**
   * Counts the sessions. The Redis hash {@code {hf:0}:i} has one field per session, which describes
   * its client.
   */
  private static long sessionCount(RawRedis raw) {
    return (Long) raw.command("HLEN", "{hf:0}:i");
  }
}
