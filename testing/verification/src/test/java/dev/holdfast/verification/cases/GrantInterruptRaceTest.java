package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * If a thread is interrupted while the store's grant is on its way to the client, the lock is
 * released immediately.
 */
class GrantInterruptRaceTest {

  /** Longer than the test's timeout, so that the test fails if the lock is freed only by expiry. */
  private static final Duration TTL = Duration.ofHours(1);

  @Test
  void interruptBeforeTheReplyArrives_releasesTheGrant() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      LockClient a = fixture.client(network, TTL);
      LockClient b = fixture.client(TTL);
      // Open the session first, so that the next reply is the grant.
      a.lock("other").run(TestTimeouts.LONG, lease -> {});
      network.blackHole(Direction.TO_CLIENT);
      var locker =
          fixture.start(() -> {
            a.lock("k").lockInterruptibly();
            return true;
          });
      // Wait until the store has granted the lock. The proxy still withholds the reply.
      await().atMost(TestTimeouts.LONG).until(() -> !b.lock("k").inspect().holders().isEmpty());

      locker.interrupt();
      assertThat(locker.failure()).isInstanceOf(InterruptedException.class);
      network.heal();

      assertThat(b.lock("k").tryLock(TestTimeouts.LONG)).isTrue();
    }
  }
}
