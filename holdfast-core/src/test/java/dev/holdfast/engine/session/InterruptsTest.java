package dev.holdfast.engine.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class InterruptsTest {

  private final Queue<Runnable> pool = new ArrayDeque<>();
  private final Interrupts interrupts = new Interrupts(pool::add);

  @Test
  void flush_deliversQueuedInterruptOnCallingThread() {
    interrupts.request(Thread.currentThread()).run();
    assertThat(Thread.interrupted()).isFalse();

    interrupts.flush();
    assertThat(Thread.interrupted()).isTrue();

    pool.remove().run();
    interrupts.flush();
    assertThat(Thread.interrupted()).isFalse();
  }

  @Test
  void manyInterruptRequestsForOneThread_shareOnePoolTask() {
    for (int i = 0; i < 1_000; i++) {
      interrupts.request(Thread.currentThread()).run();
    }
    assertThat(pool).hasSize(1);

    pool.remove().run();
    assertThat(Thread.interrupted()).isTrue();
    interrupts.flush();
    assertThat(Thread.interrupted()).isFalse();
  }
}
