package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.tck.fixture.NextRenewal;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A holder detects at its next renewal that the lock's record (the Redis key that names the holder)
 * was deleted. The loss reason is {@code STORE_SAID}: the store reported the loss. The next holder
 * is unaffected.
 */
@Tag("slow")
class DeletedRecordTest {

  private static final Duration TTL = Duration.ofSeconds(5);

  private static final Duration RENEWAL_PERIOD = TTL.dividedBy(3);

  @Test
  void deletedLockKey_isDetectedAtTheNextRenewal_andTheNextHolderIsUnaffected() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      LockClient a = fixture.client(TTL);
      LockClient b = fixture.client(TestTimeouts.LONG);
      Lease leaseA = a.lock("k").acquire(TestTimeouts.LONG);
      Lease other = a.lock("other").acquire(TestTimeouts.LONG);
      fixture.raw().command("DEL", "{hf:0}:l:k");

      try (Lease leaseB = b.lock("k").acquire(Duration.ZERO)) {
        assertThat(leaseB.fencingToken()).isGreaterThan(leaseA.fencingToken());
        NextRenewal.assertDetectsLoss(a, leaseA);
        assertThat(leaseA.lossReason()).contains(LossReason.STORE_SAID);
        // Two more renewals must not reclaim the lock.
        RedisFixture.sleep(RENEWAL_PERIOD.multipliedBy(2));

        assertThat(leaseB.isHeld()).isTrue();
        assertThat(other.isHeld()).isTrue();
        assertThatThrownBy(leaseA::close).isInstanceOf(LockLostException.class);
        assertThat(b.lock("k").inspect().holders().get(0).fencingToken())
            .isEqualTo(leaseB.fencingToken());
      }
    }
  }
}
