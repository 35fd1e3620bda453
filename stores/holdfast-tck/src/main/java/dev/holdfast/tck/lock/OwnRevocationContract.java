package dev.holdfast.tck.lock;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A thread that revokes its own hold knows of the loss. */
@ExtendWith(ContractExtension.class)
final class OwnRevocationContract {

  @Test
  @Needs(Capability.OPERATOR)
  void nextAcquisition_getsANewLease(ContractFixture fixture) throws Exception {
    LockClient client = fixture.client();
    DistributedLock lock = client.lock(fixture.name());
    lock.lock();
    for (RevokeMode mode : RevokeMode.values()) {
      for (Duration wait : List.of(Duration.ZERO, Duration.ofSeconds(20))) {
        long token = lock.currentLease().orElseThrow().fencingToken();
        client.revoke(fixture.name(), token, mode, wait);
        assertThat(lock.tryLock(20, 60, SECONDS)).isTrue();
        assertThat(lock.currentLease().orElseThrow().fencingToken()).isGreaterThan(token);
      }
    }
    lock.unlock();
  }
}
