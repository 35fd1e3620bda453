package dev.holdfast.store.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CallBurstTest {

  private final AtomicInteger flushes = new AtomicInteger();
  private final Runnable flush = flushes::incrementAndGet;

  @Test
  void withoutABurst_flushRunsAtOnce() {
    CallBurst.flush(flush);
    assertThat(flushes).hasValue(1);
  }

  @Test
  void burst_flushesOnceAtItsEnd_evenIfItFails() {
    Runnable task =
        () -> {
          CallBurst.flush(flush);
          CallBurst.flush(flush);
          assertThat(flushes).hasValue(0);
          throw new IllegalStateException();
        };
    assertThatIllegalStateException().isThrownBy(() -> CallBurst.run(task));
    assertThat(flushes).hasValue(1);
  }
}
