package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Permits;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Permits that are all held are set nevertheless: setting them again adds none. */
@ExtendWith(ContractExtension.class)
@Needs(Capability.UNITS)
final class PermitsSetTwiceContract {

  private final ContractFixture fixture;

  PermitsSetTwiceContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void allPermitsHeld_settingThemAgainIsRefused() throws Exception {
    DistributedSemaphore semaphore = fixture.client().semaphore(fixture.name());
    assertThat(semaphore.trySetPermits(3)).isTrue();
    try (Permits all = semaphore.acquire(3)) {
      assertThat(semaphore.trySetPermits(3)).isFalse();
      assertThat(fixture.client().semaphore(fixture.name()).trySetPermits(5)).isFalse();
      assertThat(semaphore.availablePermits()).isZero();
      assertThat(all.isHeld()).isTrue();
    }
    assertThat(semaphore.availablePermits()).isEqualTo(3);
  }
}
