package dev.holdfast.engine.safety;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockLostException;
import dev.holdfast.NotHeldException;
import dev.holdfast.Permits;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** S1 and S4: a semaphore grants no more than its capacity, also when calls fail. */
class PermitCountTest extends SafetyFixture {

  private final DistributedSemaphore semaphore = client.semaphore("k");

  @BeforeEach
  void setThreePermits() {
    semaphore.trySetPermits(3);
  }

  private Permits acquireWithAsyncRelease() {
    return connectWithAsyncRelease().semaphore("k").tryAcquire(3).orElseThrow();
  }

  @Test
  void callersOfOneClient_doNotSharePermits() {
    for (int i = 0; i < 3; i++) {
      assertThat(semaphore.acquireAsync(1, WAIT)).isCompleted();
    }
    assertThat(semaphore.acquireAsync(1, WAIT)).isNotDone();
  }

  @Test
  void partialRelease_freesOnlyItsPermits() {
    Permits permits = semaphore.drainPermits().orElseThrow();
    permits.release(1);
    assertThatThrownBy(() -> permits.release(3)).isInstanceOf(NotHeldException.class);
    assertThat(permits.count()).isEqualTo(2);
    assertThat(semaphore.availablePermits()).isOne();
  }

  @Test
  void partialReleaseDuringAnother_isSentToo() {
    Permits permits = acquireWithAsyncRelease();
    Runnable respond = store.delayNextResponse("shrink");
    store.failNext("shrink");
    permits.release(1);
    permits.release(1);
    respond.run();
    runRetries();
    assertThat(semaphore.availablePermits()).isEqualTo(2);
  }

  @Test
  void partialReleaseThatFindsNoRecord_losesTheRest() {
    Permits permits = semaphore.tryAcquire(3).orElseThrow();
    space.forget(new ResourceId(ResourceKind.SEMAPHORE, "k"));
    assertThatThrownBy(() -> permits.release(1)).isInstanceOf(LockLostException.class);
    assertThat(permits.isHeld()).isFalse();
  }

  @Test
  void suspend_invalidatesPermits() {
    Permits permits = semaphore.tryAcquire().orElseThrow();
    time.suspend(ofMinutes(1));
    assertThat(permits.isHeld()).isFalse();
  }

  @Test
  void retriedAddition_isAppliedOnce() {
    store.loseNextResponse("changePermits");
    assertThat(semaphore.addPermits(2)).isEqualTo(5);
  }

  @Test
  void retriedAdditionThatTheStoreHasForgotten_failsWithoutAddingAgain() {
    store.loseNextResponse(
        "changePermits",
        () -> {
          for (int i = 0; i < PermitsChange.REMEMBERED; i++) {
            rival.semaphore("k").addPermits(1);
          }
        });
    assertThatThrownBy(() -> semaphore.addPermits(2)).isInstanceOf(StoreUnavailableException.class);
    assertThat(semaphore.availablePermits()).isEqualTo(5 + PermitsChange.REMEMBERED);
  }
}
