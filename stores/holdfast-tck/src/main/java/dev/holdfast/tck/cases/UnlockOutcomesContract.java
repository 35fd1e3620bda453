package dev.holdfast.tck.cases;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Released, expired, taken and unknown are four outcomes, and the message speaks of the unlock. */
@ExtendWith(ContractExtension.class)
final class UnlockOutcomesContract {

  private static final Duration SHORT = Duration.ofMillis(200);
  private static final Duration LONG = Duration.ofSeconds(10);

  private final FaultyNetwork network;
  private final DistributedLock lock;
  private final DistributedLock other;

  UnlockOutcomesContract(ContractFixture fixture) {
    this.network = fixture.network();
    this.other = fixture.client().lock(fixture.name());
    this.lock = fixture.client(network).lock(fixture.name());
  }

  @Test
  void fourOutcomes_areToldApart() throws Exception {
    lock.lock();
    lock.unlock();

    assertThat(lock.tryLock(LONG, SHORT)).isTrue();
    await("the end of the lease").until(() -> !lock.isHeldByCurrentThread());
    assertLost(LossReason.EXPIRED);

    assertThat(lock.tryLock(LONG, SHORT)).isTrue();
    assertThat(other.tryLock(LONG)).isTrue();
    assertLost(LossReason.TAKEN);
    other.unlock();

    lock.lock();
    network.store().disconnect();
    assertThatThrownBy(lock::unlock)
        .isInstanceOf(ReleaseUnknownException.class)
        .hasMessageContaining("Unlock");
    network.store().reconnect();
  }

  private void assertLost(LossReason reason) {
    assertThatThrownBy(lock::unlock)
        .hasMessageContaining("Unlock")
        .isInstanceOfSatisfying(
            LockLostException.class, lost -> assertThat(lost.reason()).isEqualTo(reason));
  }
}
