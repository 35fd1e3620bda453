package dev.holdfast.tck.latch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * How latches appear in {@code LockClient.list} and {@code LockClient.inspect}. Both report the
 * remaining count in their {@code capacity} field. A round is one countdown, from {@code
 * trySetCount} to zero.
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.LATCHES, Capability.UNITS})
final class LatchViewContract {

  private final ContractFixture fixture;
  private final LockClient operator;
  private final DistributedCountDownLatch latch;

  LatchViewContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.operator = fixture.client();
    this.latch = fixture.client().countDownLatch(fixture.name());
  }

  private List<LockSummary> listed() {
    return operator.list(fixture.name()).toList();
  }

  @Test
  void activeRound_isListedWithItsCount_untilItEnds() throws Exception {
    assertThat(latch.trySetCount(2)).isTrue();
    assertThat(listed())
        .singleElement()
        .matches(found -> found.kind() == LockKind.LATCH && found.capacity() == 2)
        .matches(found -> found.holder().isEmpty() && found.holders() == 0);
    latch.countDown();
    assertThat(operator.inspect(fixture.name()))
        .containsExactly(new LockView(fixture.name(), LockKind.LATCH, 1, List.of(), List.of()));
    latch.countDown();
    assertThat(listed()).isEmpty();
    assertThat(operator.inspect(fixture.name())).isEmpty();
    latch.delete();
  }

  @Test
  void highestCount_isShownExactly() throws Exception {
    assertThat(latch.trySetCount(DistributedCountDownLatch.COUNT_MAX)).isTrue();
    assertThat(operator.inspect(fixture.name()).get(0).capacity())
        .isEqualTo(DistributedCountDownLatch.COUNT_MAX);
    latch.delete();
  }

  @Test
  void lockAndLatchWithTheSameName_areBothShown() throws Exception {
    assertThat(latch.trySetCount(1)).isTrue();
    try (Lease lease = fixture.client().lock(fixture.name()).acquire(Duration.ofSeconds(10))) {
      assertThat(listed())
          .extracting(LockSummary::kind)
          .containsExactlyInAnyOrder(LockKind.LOCK, LockKind.LATCH);
      assertThat(operator.inspect(fixture.name())).hasSize(2);
      assertThat(lease.isHeld()).isTrue();
    }
    assertThat(listed()).extracting(LockSummary::kind).containsExactly(LockKind.LATCH);
    latch.delete();
  }
}
