package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A release that failed without a connection can be retried, and then frees the lock. */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class ReleaseRetryTest {

  private static final Duration TTL = Duration.ofSeconds(60);

  @Test
  void releaseWhileDisconnected_canBeRetried() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      LockClient a = fixture.client(network, TTL);
      LockClient b = fixture.client(TTL);
      DistributedLock lock = a.lock("k").leaseTime(Duration.ofSeconds(50));
      lock.lock();
      network.refuse();
      network.cut();

      assertThatThrownBy(lock::unlock).isInstanceOf(ReleaseUnknownException.class);
      assertThat(b.lock("k").tryLock()).isFalse();
      network.restore();
      await().atMost(TestTimeouts.LONG).until(() -> a.status().sessions().get(0).attached());
      lock.unlock();

      assertThat(b.lock("k").tryLock()).isTrue();
    }
  }
}
