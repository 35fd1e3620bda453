package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Permits;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A process that is paused beyond its TTL sees on resuming that its read locks and permits are
 * lost. The child's commands {@code read} and {@code unread} lock and unlock a read lock.
 */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class PausedSharedHolderTest {

  private static final Duration TTL = Duration.ofSeconds(4);

  @Test
  void afterThePause_theLossIsKnown_beforeAnyNetworkTraffic() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      RemoteClient a = fixture.process(network, TTL);
      DistributedReadWriteLock lock = fixture.client(TestTimeouts.LONG).readWriteLock("k");
      DistributedSemaphore semaphore = fixture.client(TestTimeouts.LONG).semaphore("s");
      semaphore.trySetPermits(2);
      a.call("t1", "read", "k");
      a.call("t2", "lock", "k2");
      a.call("t2", "downgrade", "k2");
      a.call("t1", "permits", "s 2");

      a.process().pause();
      lock.writeLock().lock();
      fixture.client(TestTimeouts.LONG).lock("k2").lock();
      try (Permits bothPermits = semaphore.acquire(2, TTL.plus(TestTimeouts.LONG))) {
        network.blackHole();
        a.process().resume();

        assertThat(a.call("t1", "isReading", "k").get(0)).isEqualTo("false");
        assertThat(a.call("t2", "isReading", "k2").get(0)).isEqualTo("false");
        assertThat(a.call("t1", "hasPermits", "s").get(0)).isEqualTo("false");

        network.heal();
        assertThat(a.call("t1", "unread", "k")).startsWith("failed", "LockLostException");
        assertThat(a.call("t2", "unread", "k2")).startsWith("failed", "LockLostException");
        assertThat(a.call("t1", "releasePermits", "s")).startsWith("failed", "LockLostException");
        assertThat(bothPermits.isHeld()).isTrue();
        assertThat(semaphore.availablePermits()).isZero();
        assertThat(lock.writeLock().isHeldByCurrentThread()).isTrue();
      }
    }
  }
}
