package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.FaultTrap;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * If the notification of a grant is lost, the waiter discovers the grant right after it reconnects.
 */
// Closing the client releases whatever a failed test still holds.
@SuppressWarnings("LockNotBeforeTry")
class LostGrantNotificationTest {

  /**
   * Waiters also poll, at an interval derived from the TTL. With this TTL, no poll occurs before
   * the test times out.
   */
  private static final Duration TTL = Duration.ofHours(1);

  @Test
  void lostNotification_waiterAcquiresRightAfterTheReconnect() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      LockClient waitingClient = fixture.client(network, TTL);
      DistributedLock lock = fixture.client(TTL).lock("k");
      lock.lock();
      var waiter =
          fixture.start(() -> {
            waitingClient.lock("k").lock();
            return waitingClient.lock("k").isHeldByCurrentThread();
          });
      RedisFixture.awaitQueue(lock, 1);
      FaultTrap droppedNotification = network.dropPush(1);
      lock.unlock();
      droppedNotification.awaitTriggered(TestTimeouts.LONG);

      network.cut();

      assertThat(waiter.result()).isTrue();
    }
  }
}
