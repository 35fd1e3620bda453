package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.NotHeldException;
import dev.holdfast.Permits;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A permit that is given back twice is counted once. */
@ExtendWith(ContractExtension.class)
@Needs(Capability.UNITS)
final class DoubleReleaseContract {

  private final ContractFixture fixture;

  DoubleReleaseContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void secondRelease_isRefused_andClosingDoesNothing() throws Exception {
    DistributedSemaphore semaphore = fixture.client().semaphore(fixture.name());
    semaphore.trySetPermits(1);
    Permits permit = semaphore.acquire();
    permit.release();
    TestThread another = fixture.thread();
    assertThatThrownBy(() -> another.run(permit::release)).isInstanceOf(NotHeldException.class);
    assertThatThrownBy(() -> permit.release(1)).isInstanceOf(NotHeldException.class);
    permit.close();
    another.run(permit::close);
    assertThat(semaphore.availablePermits()).isEqualTo(1);
    try (Permits first = semaphore.tryAcquire().orElseThrow()) {
      assertThat(semaphore.tryAcquire()).isEmpty();
      assertThatThrownBy(permit::release).isInstanceOf(NotHeldException.class);
      assertThat(first.isHeld()).isTrue();
    }
  }
}
