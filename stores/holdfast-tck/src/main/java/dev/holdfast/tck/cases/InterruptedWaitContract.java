package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** An interrupt ends a wait at once, also one that came before the call. */
@ExtendWith(ContractExtension.class)
final class InterruptedWaitContract {

  private final ContractFixture fixture;
  private final DistributedLock lock;
  private final DistributedLock other;

  InterruptedWaitContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().lock(fixture.name());
    this.other = fixture.client().lock(fixture.name());
  }

  @Test
  void interruptedWaiters_leaveTheQueue() throws Exception {
    lock.lock();
    TestThread timed = fixture.thread();
    TestThread endless = fixture.thread();
    CompletableFuture<Boolean> first = timed.submit(() -> other.tryLock(Duration.ofSeconds(30)));
    CompletableFuture<Boolean> second = endless.start(other::lockInterruptibly);
    timed.awaitBlocked();
    endless.awaitBlocked();
    timed.interrupt();
    endless.interrupt();
    assertThatThrownBy(() -> first.get(5, TimeUnit.SECONDS))
        .hasCauseInstanceOf(InterruptedException.class);
    assertThatThrownBy(() -> second.get(5, TimeUnit.SECONDS))
        .hasCauseInstanceOf(InterruptedException.class);
    fixture.awaitQueue(0);
    lock.unlock();
    assertThat(other.tryLock()).isTrue();
    other.unlock();
  }

  @Test
  void interruptBeforeTheCall_isNoticed() throws Exception {
    TestThread thread = fixture.thread();
    thread.run(
        () -> {
          Thread.currentThread().interrupt();
          assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class);
          Thread.currentThread().interrupt();
          assertThatThrownBy(() -> lock.tryLock(Duration.ofSeconds(1)))
              .isInstanceOf(InterruptedException.class);
          Thread.currentThread().interrupt();
          assertThatThrownBy(() -> lock.acquire(Duration.ZERO))
              .isInstanceOf(InterruptedException.class);
        });
    assertThat(other.tryLock()).isTrue();
    other.unlock();
  }
}
