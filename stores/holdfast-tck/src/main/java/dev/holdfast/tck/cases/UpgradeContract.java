package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import dev.holdfast.tck.fixture.TestThread.ThrowingRunnable;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A reader that wants to write is told so at once; two of them don't wait for each other. */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class UpgradeContract {

  private static final Duration LONG = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedLock reading;
  private final DistributedLock writing;

  UpgradeContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.reading = client.readWriteLock(fixture.name()).readLock();
    this.writing = client.readWriteLock(fixture.name()).writeLock();
  }

  @Test
  void writingInsideOfReading_isRefusedAtOnce_whenItWouldWait() throws Exception {
    reading.lock();
    List<ThrowingRunnable> waits =
        List.of(
            writing::lock,
            writing::lockInterruptibly,
            () -> writing.tryLock(LONG),
            () -> writing.tryLock(LONG, LONG),
            () -> writing.fair().lock(),
            () -> client.lock(fixture.name()).lock(),
            () -> writing.acquire(LONG));
    for (ThrowingRunnable wait : waits) {
      assertThatThrownBy(wait::run)
          .isInstanceOf(ReentrantWaitException.class)
          .hasMessageContaining(fixture.name())
          .hasMessageContaining("wait for itself");
    }
    assertThat(writing.tryLock()).isFalse();
    assertThat(writing.tryLock(Duration.ZERO)).isFalse();
    assertThat(writing.tryAcquire(Duration.ZERO)).isEmpty();
    assertThat(reading.isHeldByCurrentThread()).isTrue();
    assertThat(fixture.queueSize()).isZero();
    reading.unlock();
  }

  @Test
  void twoReadersThatBothWantToWrite_areBothRefused() throws Exception {
    TestThread otherThread = fixture.thread();
    reading.lock();
    otherThread.run(reading::lock);
    assertThatThrownBy(writing::lock).isInstanceOf(ReentrantWaitException.class);
    assertThatThrownBy(() -> otherThread.run(writing::lock))
        .isInstanceOf(ReentrantWaitException.class);
    reading.unlock();
    otherThread.run(reading::unlock);
  }
}
