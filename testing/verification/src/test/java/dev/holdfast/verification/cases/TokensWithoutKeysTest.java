package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Fencing tokens increase for each of many lock names, although Redis keeps no permanent key per
 * name.
 */
@Tag("slow")
class TokensWithoutKeysTest {

  private static final int NAMES = 5_000;

  /** One at a time, the round trips can exceed the test's time limit on a busy machine. */
  private static final int BATCH = 100;

  /**
   * Redis permanently keeps one key each for the sessions, the client descriptions, the roster and
   * the version of the data format.
   */
  private static final long PERMANENT_KEY_COUNT = 4;

  @Test
  void manyNames_leaveOnlyPermanentKeys_andTokensIncrease() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      LockClient client = fixture.client(Duration.ofSeconds(60));
      RawRedis raw = fixture.raw();
      Map<String, Long> tokens = new HashMap<>();
      for (int round = 0; round < 2; round++) {
        for (int first = 0; first < NAMES; first += BATCH) {
          List<CompletableFuture<Lease>> requests =
              IntStream.range(first, first + BATCH)
                  .mapToObj(i -> client.lock("name-" + i).acquireAsync(Duration.ofSeconds(10)))
                  .toList();
          List<CompletableFuture<Void>> releases = new ArrayList<>();
          for (CompletableFuture<Lease> request : requests) {
            Lease lease = request.get();
            assertThat(lease.fencingToken()).isGreaterThan(tokens.getOrDefault(lease.name(), 0L));
            tokens.put(lease.name(), lease.fencingToken());
            releases.add(lease.closeAsync());
          }
          for (CompletableFuture<Void> release : releases) {
            release.get();
          }
        }
        assertThat(tokens).hasSize(NAMES);
        assertThat(raw.command("DBSIZE")).isEqualTo(PERMANENT_KEY_COUNT);
      }
    }
  }
}
