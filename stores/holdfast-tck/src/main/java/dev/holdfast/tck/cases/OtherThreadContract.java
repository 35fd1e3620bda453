package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.NotHeldException;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A handle may be closed by another thread; what a thread has locked may not. */
@ExtendWith(ContractExtension.class)
final class OtherThreadContract {

  private final ContractFixture fixture;
  private final DistributedLock lock;
  private final DistributedLock other;

  OtherThreadContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().lock(fixture.name());
    this.other = fixture.client().lock(fixture.name());
  }

  @Test
  void handle_isClosedByAnotherThread() throws Exception {
    Lease lease = lock.acquireAsync(Duration.ofSeconds(10)).get(10, TimeUnit.SECONDS);
    fixture.thread().run(lease::close);
    assertThat(other.tryLock()).isTrue();
    other.unlock();
  }

  @Test
  void threadsLock_isNotUnlockedByAnotherThread() throws Exception {
    lock.lock();
    TestThread otherThread = fixture.thread();
    assertThatThrownBy(() -> otherThread.run(lock::unlock))
        .isInstanceOf(NotHeldException.class)
        .isInstanceOf(IllegalMonitorStateException.class);
    assertThat(lock.isHeldByCurrentThread()).isTrue();
    assertThat(other.tryLock()).isFalse();
    lock.unlock();
    assertThat(other.tryLock()).isTrue();
    other.unlock();
  }
}
