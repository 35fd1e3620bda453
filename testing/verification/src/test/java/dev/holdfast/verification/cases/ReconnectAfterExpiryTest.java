package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A holder that is partitioned beyond its TTL is notified once, and does not reclaim the lock. */
@Tag("slow")
class ReconnectAfterExpiryTest {

  private static final Duration TTL = Duration.ofSeconds(2);

  @Test
  void partitionBeyondTheTtl_reportsTheLossOnce_andTheNewHolderKeepsTheLock() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      LockClient a = fixture.client(network, TTL);
      LockClient b = fixture.client(Duration.ofSeconds(30));
      Lease leaseA = a.lock("k").acquire(TestTimeouts.LONG);
      AtomicInteger notifications = new AtomicInteger();
      leaseA.onLost(notifications::incrementAndGet);

      network.blackHole();
      try (Lease leaseB = b.lock("k").acquire(TTL.plus(TestTimeouts.LONG))) {
        await()
            .atMost(TestTimeouts.LONG)
            .untilAsserted(() -> assertThat(notifications).hasValue(1));
        assertThat(leaseA.isHeld()).isFalse();
        network.restore();
        RedisFixture.sleep(TTL.multipliedBy(2));

        assertThat(notifications).hasValue(1);
        assertThatThrownBy(leaseA::close).isInstanceOf(LockLostException.class);
        assertThat(leaseB.isHeld()).isTrue();
        assertThat(b.lock("k").inspect().holders().get(0).fencingToken())
            .isEqualTo(leaseB.fencingToken());
        await().atMost(TestTimeouts.LONG).ignoreExceptions().until(a.lock("k")::isLocked);
        assertThat(a.lock("k").tryLock()).isFalse();
      }
    }
  }
}
