package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.tck.fixture.NextRenewal;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Once a renewal finds that the lock's record (its Redis key) names another holder, the lease is
 * permanently lost and the client does not reclaim the lock.
 */
@Tag("slow")
class OverwrittenRecordTest {

  private static final Duration TTL = Duration.ofSeconds(5);
  private static final Duration RENEWAL_PERIOD = TTL.dividedBy(3);
  private static final String LOCK_KEY = "{hf:0}:l:k";

  @Test
  void overwrittenRecord_isDetectedAtTheNextRenewal_andLeftIntact() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      LockClient a = fixture.client(TTL);
      // The test copies the record of this client's lock over that of "k".
      LockClient other = fixture.client(Duration.ofSeconds(30));
      other.lock("something").acquire(TestTimeouts.LONG);
      RawRedis raw = fixture.raw();
      AtomicInteger notifications = new AtomicInteger();
      Lease lease = a.lock("k").acquire(TestTimeouts.LONG);
      lease.onLost(notifications::incrementAndGet);

      String foreignRecord = String.valueOf(raw.command("GET", "{hf:0}:l:something"));
      raw.command("SET", LOCK_KEY, foreignRecord);

      NextRenewal.assertDetectsLoss(a, lease);
      // Two more renewals must not reclaim the lock.
      RedisFixture.sleep(RENEWAL_PERIOD.multipliedBy(2));
      assertThat(notifications).hasValue(1);
      assertThat(raw.command("GET", LOCK_KEY)).isEqualTo(foreignRecord);
      assertThatThrownBy(lease::close)
          .isInstanceOfSatisfying(
              LockLostException.class,
              lost -> assertThat(lost.reason()).isEqualTo(LossReason.TAKEN));
      assertThat(raw.command("GET", LOCK_KEY)).isEqualTo(foreignRecord);
      assertThat(a.lock("k").tryLock()).isFalse();
    }
  }
}
