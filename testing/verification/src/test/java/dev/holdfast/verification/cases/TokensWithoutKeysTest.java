package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Fencing tokens increase for each of many lock names, although Redis keeps no permanent key per
 * name.
 */
@Tag("slow")
class TokensWithoutKeysTest {

  private static final int NAMES = 5_000;

  /**
   * Redis permanently keeps one key each for the sessions, the client descriptions and the version
   * of the data format.
   */
  private static final long PERMANENT_KEY_COUNT = 3;

  @Test
  void manyNames_leaveOnlyPermanentKeys_andTokensIncrease() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      LockClient client = fixture.client(Duration.ofSeconds(60));
      RawRedis raw = fixture.raw();
      Map<Integer, Long> tokens = new HashMap<>();
      for (int round = 0; round < 2; round++) {
        for (int i = 0; i < NAMES; i++) {
          try (Lease lease = client.lock("name-" + i).acquire(Duration.ofSeconds(10))) {
            Long previousToken = tokens.put(i, lease.fencingToken());
            assertThat(lease.fencingToken())
                .isGreaterThan(previousToken == null ? 0 : previousToken);
          }
        }
        assertThat(raw.command("DBSIZE")).isEqualTo(PERMANENT_KEY_COUNT);
      }
    }
  }
}
