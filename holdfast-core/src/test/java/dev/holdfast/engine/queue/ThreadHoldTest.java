package dev.holdfast.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ThreadHoldTest {

  /**
   * Creates a thread's reentrant hold on a lock, with the given hold count. The lease is null,
   * because counting does not use it.
   */
  private static ThreadHold holdWithCount(int count) {
    return new ThreadHold(new Thread("worker-3"), null, LockMode.WRITE, count);
  }

  @Test
  void increment_reachesIntegerMaxValue() {
    ThreadHold hold = holdWithCount(Integer.MAX_VALUE - 1);
    hold.increment("order:42");
    assertThat(hold.count()).isEqualTo(Integer.MAX_VALUE);
  }

  @Test
  void increment_onOverflow_throwsErrorWithLockAndThread_andKeepsTheCount() {
    ThreadHold hold = holdWithCount(Integer.MAX_VALUE);
    assertThatThrownBy(() -> hold.increment("order:42"))
        .isExactlyInstanceOf(Error.class)
        .hasMessageContaining("Maximum lock count exceeded")
        .hasMessageContaining("order:42")
        .hasMessageContaining("worker-3");
    assertThat(hold.count()).isEqualTo(Integer.MAX_VALUE);
  }
}
