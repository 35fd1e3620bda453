package dev.holdfast.engine.safety;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.spi.StoreLease;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** S3: a lease ends with its record in the store, even if its session lives on. */
class LockRecordTest extends SafetyFixture {

  @Test
  void deletedRecord_isDetectedByTheNextRenewal() {
    Lease lease = acquire(lock);
    space.forget(LOCK);
    time.advance(ofSeconds(10));
    assertThat(lease.lossReason()).contains(LossReason.STORE_SAID);
  }

  @Test
  void recordMissingAfterAReconnect_losesOnlyItsLease() {
    Lease other = acquire(client.lock("other"));
    Lease lease = acquire(lock);
    store.events().onAttached(time.nanos(), true, Set.of(store.lastRequest().id()));
    assertThat(lease.isHeld()).isFalse();
    assertThat(other.isHeld()).isTrue();
  }

  @Test
  void confirmation_asksTheStore() {
    StoreLease lease = (StoreLease) acquire(lock);
    assertThat(resultOf(lease.confirm().toCompletableFuture())).isPresent();
    store.failNext("shrink");
    assertThat(lease.confirm()).isCompletedExceptionally();
    space.forget(LOCK);
    assertThat(resultOf(lease.confirm().toCompletableFuture())).isEmpty();
  }

  @Test
  void releaseThatFindsNoRecord_reportsTheLoss() {
    Lease lease = acquire(lock);
    space.forget(LOCK);
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
  }

  @Test
  void releaseThatFindsAnotherHolder_reportsTheLoss_andLeavesThatHolder() {
    Lease lease = acquire(lock);
    space.forget(LOCK);
    acquire(rival.lock("k"));
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
    assertThat(holders()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"write, write", "write, read", "read, write"})
  void conflictingGrantToTheSameClient_endsTheLeaseWithoutARecord(String first, String second) {
    DistributedLock read = client.readWriteLock("k").readLock();
    Lease stale = acquire(first.equals("read") ? read : lock);
    space.forget(LOCK);
    acquire(second.equals("read") ? read : lock.fair());
    assertThat(stale.isHeld()).isFalse();
  }
}
