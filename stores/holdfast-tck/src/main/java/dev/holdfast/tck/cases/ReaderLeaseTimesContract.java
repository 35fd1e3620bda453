package dev.holdfast.tck.cases;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A reader's lease time is its own: a shorter one does not cut that of another reader. */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class ReaderLeaseTimesContract {

  private static final Duration SHORT = Duration.ofMillis(600);
  private static final Duration LONG = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedReadWriteLock lock;
  private final DistributedReadWriteLock other;

  ReaderLeaseTimesContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().readWriteLock(fixture.name());
    this.other = fixture.client().readWriteLock(fixture.name());
  }

  @Test
  void leaseTimeOfOneReader_isNotThatOfAnother() throws Exception {
    Lease longer = lock.readLock().leaseTime(LONG).acquire(LONG);
    Lease shorter = other.readLock().leaseTime(SHORT).acquire(LONG);
    CompletableFuture<Lease> writing = fixture.track(other.writeLock().acquireAsync(LONG));
    await("the end of the shorter one").until(() -> !shorter.isHeld());
    assertThat(longer.isHeld()).isTrue();
    assertThat(other.writeLock().tryLock()).isFalse();
    assertThatThrownBy(shorter::close)
        .isInstanceOfSatisfying(
            LockLostException.class,
            lost -> assertThat(lost.reason()).isEqualTo(LossReason.EXPIRED));
    assertThat(writing.isDone()).isFalse();
    longer.close();
    writing.get(10, TimeUnit.SECONDS).close();
  }
}
