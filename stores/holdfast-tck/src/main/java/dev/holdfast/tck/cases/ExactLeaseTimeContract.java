package dev.holdfast.tck.cases;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockLostException;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lease times are never rounded down, and zero never ends a lease at once. */
@ExtendWith(ContractExtension.class)
final class ExactLeaseTimeContract {

  private final DistributedLock lock;
  private final DistributedLock other;

  ExactLeaseTimeContract(ContractFixture fixture) {
    this.lock = fixture.client().lock(fixture.name());
    this.other = fixture.client().lock(fixture.name());
  }

  /** Checks only lower bounds, which a slow machine cannot violate. */
  @ParameterizedTest
  @ValueSource(longs = {500, 1_500})
  void leaseOfAFractionOfSeconds_lastsThatLong(long millis) throws Exception {
    // Its own client ends it up to one percent early, but never by a rounded time.
    Duration minimum = Duration.ofMillis(millis - 50);
    long startNanos = System.nanoTime();
    assertThat(lock.tryLock(Duration.ofSeconds(5), Duration.ofMillis(millis))).isTrue();
    await("the end of the lease")
        .until(
            () -> {
              boolean free = other.tryLock();
              if (free || !lock.isHeldByCurrentThread()) {
                assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(minimum);
              }
              return free;
            });
    other.unlock();
    assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
  }

  @Test
  void leaseOfZero_isRefused() {
    assertThatThrownBy(() -> lock.tryLock(Duration.ZERO, Duration.ZERO))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(other.tryLock()).isTrue();
    other.unlock();
  }
}
