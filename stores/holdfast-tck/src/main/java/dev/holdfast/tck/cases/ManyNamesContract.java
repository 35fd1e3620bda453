package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** However many names are in use, none of them throws out a lock that is held. */
@ExtendWith(ContractExtension.class)
final class ManyNamesContract {

  private static final int NAMES = 5_000;

  private final ContractFixture fixture;
  private final LockClient client;

  ManyNamesContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
  }

  @Test
  @Tag("slow")
  void heldLock_staysHeldWhileManyOthersAreTouched() throws Exception {
    DistributedLock held = client.lock(fixture.name());
    held.lock();
    for (int i = 0; i < NAMES; i++) {
      assertThat(client.lock(fixture.name() + i).isHeldByCurrentThread()).isFalse();
      if (i % 10 == 0) {
        client.lock(fixture.name() + i).acquire(Duration.ofSeconds(10)).close();
      }
    }
    assertThat(fixture.thread().call(() -> client.lock(fixture.name()).tryLock())).isFalse();
    assertThat(held.isHeldByCurrentThread()).isTrue();
    held.unlock();
  }
}
