package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests closing a client that holds so many locks that they are freed in bulk, by closing its
 * session.
 */
class CloseManyLocksTest {

  private static final Duration ONE_MINUTE = Duration.ofMinutes(1);

  @Test
  void close_releasesAllLocksWithoutMinimumHoldTime_andLaterUnlocksDoNotThrow() throws Exception {
    String uri = "memory://" + UUID.randomUUID();
    LockClient client = LockClient.connect(uri);
    try (LockClient other = LockClient.connect(uri)) {
      DistributedLock readLock = client.readWriteLock("read").readLock();
      List<Lease> leases =
          Stream.concat(
                  IntStream.range(0, 1100).mapToObj(i -> client.lock("k" + i)),
                  Stream.of(readLock, readLock, client.lock("minimum").atLeast(ONE_MINUTE)))
              .map(lock -> lock.acquireAsync(ONE_MINUTE).join())
              .toList();
      assertThat(client.lock("owned").tryLock()).isTrue();
      CompletableFuture<Lease> sameClientWaiter = client.lock("k1").acquireAsync(ONE_MINUTE);
      CompletableFuture<Lease> otherClientWaiter = other.lock("k2").acquireAsync(ONE_MINUTE);

      client.close();

      otherClientWaiter.join().close();
      assertThat(sameClientWaiter).failsWithin(ONE_MINUTE);
      assertThat(other.list("*").map(lock -> lock.name())).containsExactly("minimum");
      assertThat(leases).noneMatch(Lease::isHeld);
      leases.forEach(Lease::close);
      client.lock("owned").unlock();
    } finally {
      client.close();
    }
  }
}
