package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** No hand-over between two clients is missed, however release and queueing cross. */
@ExtendWith(ContractExtension.class)
final class NoMissedHandoffContract {

  private static final int ROUNDS = 1_000;

  /** Puts the fallback poll beyond the timeout, so that a missed notification fails the test. */
  private static final Duration TTL = Duration.ofHours(1);

  private final ContractFixture fixture;

  NoMissedHandoffContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  @Tag("slow")
  void pingPongOfTwoClients_neverStalls() throws Exception {
    List<CompletableFuture<Boolean>> results = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      DistributedLock lock =
          fixture.client(options -> options.sessionTtl(TTL)).lock(fixture.name());
      int seed = i;
      results.add(fixture.thread().start(() -> play(lock, new Random(seed))));
    }
    for (CompletableFuture<Boolean> end : results) {
      assertThat(end).succeedsWithin(Duration.ofSeconds(100));
    }
  }

  private static void play(DistributedLock lock, Random random) {
    for (int round = 0; round < ROUNDS; round++) {
      lock.lock();
      LockSupport.parkNanos(random.nextInt(200_000));
      lock.unlock();
    }
  }
}
