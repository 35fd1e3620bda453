package dev.holdfast.tck.cases;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Busy is false, an unreachable store is an exception, and a loss is told to its listener. */
@ExtendWith(ContractExtension.class)
final class BusyOrUnavailableContract {

  private final ContractFixture fixture;

  BusyOrUnavailableContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void busyBrokenAndLost_areThreeThings() throws Exception {
    DistributedLock holder = fixture.client().lock(fixture.name());
    FaultyNetwork network = fixture.network();
    LockClient client = fixture.client(network);
    DistributedLock lock = client.lock(fixture.name());

    holder.lock();
    assertThat(lock.tryLock(Duration.ofMillis(300))).isFalse();
    holder.unlock();

    Lease lease = client.lock(fixture.name() + "-lost").acquire(Duration.ofSeconds(10));
    AtomicInteger notifications = new AtomicInteger();
    lease.onLost(notifications::incrementAndGet);
    network.store().disconnect();
    assertThatThrownBy(() -> lock.tryLock(Duration.ofMillis(300)))
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining(fixture.name());
    await("the loss to be told").until(() -> notifications.get() == 1);
    network.store().reconnect();
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
  }
}
