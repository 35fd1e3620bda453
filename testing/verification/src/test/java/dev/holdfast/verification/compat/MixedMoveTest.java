package dev.holdfast.verification.compat;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two clients of a move ask for one lock at the same moment, with equal or swapped addresses. */
@Tag("slow")
class MixedMoveTest implements UsesReleases {

  private static final int TICKS = 10;

  @AutoClose private static final RedisServer REDIS = RedisServer.start();

  @AutoClose("shutdownNow")
  private final ExecutorService threads = Executors.newCachedThreadPool();

  private final String uri =
      REDIS.uri() + "?ttl=10m&timeout=1m&connectTimeout=1m&prefix=" + UUID.randomUUID();
  private final CyclicBarrier tick = new CyclicBarrier(2);
  private final List<Long> tokens = new CopyOnWriteArrayList<>();

  @ParameterizedTest
  @CsvSource({"RELEASED, b, a, 30", "RELEASED, a, b, 30", "CURRENT, a, b, 0"})
  void everyTick_hasAHolder(Version version, String next, String previous, int waitSeconds)
      throws Exception {
    Duration wait = Duration.ofSeconds(waitSeconds);
    try (LockClient current = Version.CURRENT.connect(uri + "b", uri + "a");
        LockClient other = version.connect(uri + next, uri + previous)) {
      for (Future<Void> job : threads.invokeAll(List.of(job(current, wait), job(other, wait)))) {
        job.get();
      }
    }
    assertThat(tokens)
        .hasSize(wait.isZero() ? TICKS : 2 * TICKS)
        .isSorted()
        .doesNotHaveDuplicates();
  }

  private Callable<Void> job(LockClient client, Duration wait) {
    return () -> {
      for (int i = 0; i < TICKS; i++) {
        tick.await(1, TimeUnit.MINUTES);
        Optional<Lease> lease = client.lock("job").tryAcquire(wait);
        lease.map(Lease::fencingToken).ifPresent(tokens::add);
        if (wait.isZero()) {
          tick.await(1, TimeUnit.MINUTES);
        }
        lease.ifPresent(Lease::close);
      }
      return null;
    };
  }
}
