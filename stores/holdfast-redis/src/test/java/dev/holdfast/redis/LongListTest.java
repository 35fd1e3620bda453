package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A long listing is fetched in pages, so that it does not block the server. */
class LongListTest {

  private static final int LOCKS = 10_000;
  private static final int KEYS_PER_SCAN = 1_000;

  @Test
  void tenThousandLocks_areListedLazilyInPages() throws Exception {
    try (RedisServer server = RedisServer.start(RedisVersion.DISTRIBUTION.assumeAvailable());
        RawRedis raw = server.raw();
        LockClient holder = LockClient.connect(server.uri() + "?timeout=1m");
        LockClient operator = LockClient.connect(server.uri() + "?timeout=1m")) {
      List<CompletableFuture<Lease>> leases = new ArrayList<>();
      for (int i = 0; i < LOCKS; i++) {
        leases.add(holder.lock("job:" + i).acquireAsync());
      }
      for (CompletableFuture<Lease> lease : leases) {
        lease.get(1, TimeUnit.MINUTES);
      }
      raw.resetStats();
      Iterator<LockSummary> iterator = operator.list("job:*").iterator();
      assertThat(iterator.next().name()).startsWith("job:");
      assertThat(commandCount(raw, "scan")).isLessThan(LOCKS / KEYS_PER_SCAN);
      assertThat(operator.list("job:*").map(LockSummary::name).distinct()).hasSize(LOCKS);
      assertThat(commandCount(raw, "scan")).isGreaterThan(LOCKS / KEYS_PER_SCAN);
      assertThat(commandCount(raw, "keys")).isZero();
    }
  }

  private static long commandCount(RawRedis raw, String command) {
    Map<String, Long> stats = raw.commandStats();
    return stats.getOrDefault(command, 0L);
  }
}
