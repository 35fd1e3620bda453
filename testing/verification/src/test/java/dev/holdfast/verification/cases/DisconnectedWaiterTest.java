package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A disconnected waiter delays the next waiter by at most one TTL. On a non-fair lock, it does not
 * delay waiters that are already queued.
 */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class DisconnectedWaiterTest {

  private static final Duration TTL = Duration.ofSeconds(10);
  private static final Duration LONG_TTL = Duration.ofHours(1);

  @Test
  @Tag("full")
  void fairLock_nextWaiterAcquiresWithinOneTtl() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      DistributedLock a = fixture.client(LONG_TTL).lock("k");
      DistributedLock c = fixture.clientThatNeverPolls().fairLock("k");
      lockAndDisconnectAWaiter(fixture, a, true);

      a.unlock();
      RedisFixture.assertExpiresWithin(TTL, c.inspect());

      assertThat(c.tryLock(TTL.plus(TestTimeouts.LONG))).isTrue();
    }
  }

  @Test
  void nonFairLock_nextWaiterAcquiresImmediately() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      DistributedLock a = fixture.client(LONG_TTL).lock("k");
      LockClient clientC = fixture.client(LONG_TTL);
      lockAndDisconnectAWaiter(fixture, a, false);
      var c =
          fixture.start(() -> {
            clientC.lock("k").lock();
            return clientC.lock("k").isHeldByCurrentThread();
          });
      RedisFixture.awaitQueue(a, 2);

      a.unlock();

      assertThat(c.result()).isTrue();
    }
  }

  /** Locks {@code a}, queues another client behind it, and disconnects that client permanently. */
  private static void lockAndDisconnectAWaiter(
      RedisFixture fixture, DistributedLock a, boolean fair) {
    TcpProxy network = fixture.network();
    // The non-fair test does not wait for expiry. A long TTL keeps the disconnected client queued
    // until the next waiter arrives.
    LockClient clientB = fixture.client(network, fair ? TTL : LONG_TTL);
    DistributedLock b = fair ? clientB.fairLock("k") : clientB.lock("k");
    a.lock();
    var waiting = fixture.start(() -> b.tryLock(Duration.ofSeconds(5)));
    RedisFixture.awaitQueue(a, 1);
    network.refuse();
    network.cut();
    assertThat(waiting.failure()).isInstanceOf(StoreUnavailableException.class);
  }
}
