package dev.holdfast.engine.latch;

import static dev.holdfast.engine.latch.RoundBindings.IDLE_LIMIT;
import static dev.holdfast.engine.latch.RoundBindings.OPEN_ROUND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.engine.latch.RoundBindings.Choice;
import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The cases that {@code LatchReuseContract} cannot arrange: idle time, races and memory. */
class RoundBindingsTest {

  private final AtomicLong nanos = new AtomicLong();
  private final RoundBindings bindings = new RoundBindings(nanos::get);

  @Test
  void idleRefusedThread_awaitsTheOpenRound_andNotAnOlderStartedOne() throws Exception {
    inNewThread(() -> bindings.onStarted(1));
    bindings.onRefused(2);
    nanos.addAndGet(IDLE_LIMIT.toNanos());
    bindings.onUndecided(bindings.choose());
    assertThat(bindings.choose().round()).isEqualTo(OPEN_ROUND);
  }

  @Test
  void startedRound_hasNoIdleLimit_evenInAThreadThatItRefused() throws Exception {
    inNewThread(() -> bindings.onStarted(1));
    bindings.onRefused(1);
    nanos.addAndGet(IDLE_LIMIT.toNanos());
    assertThat(bindings.choose().round()).isEqualTo(1);
  }

  @Test
  void longWait_isNotIdleTime() {
    bindings.onRefused(1);
    Choice wait = bindings.choose();
    nanos.addAndGet(IDLE_LIMIT.toNanos());
    bindings.onUndecided(wait);
    assertThat(bindings.choose().round()).isEqualTo(1);
  }

  @Test
  void startThatIsReportedLate_keepsARefusalByALaterRound() throws Exception {
    bindings.onRefused(2);
    inNewThread(() -> bindings.onStarted(1));
    assertThat(bindings.choose().round()).isEqualTo(2);
  }

  @Test
  void lateResultOfAnAsynchronousWait_keepsALaterRefusal() {
    bindings.onRefused(1);
    Choice wait = bindings.choose();
    bindings.onRefused(2);
    bindings.onUndecided(wait);
    bindings.onLost(wait);
    bindings.onEnded(wait);
    assertThat(bindings.choose().round()).isEqualTo(2);
  }

  @Test
  void threadsThatHaveEnded_areCollected() throws Exception {
    WeakReference<Thread> starter = inNewThread(() -> bindings.onStarted(1));
    WeakReference<Thread> refused = inNewThread(() -> bindings.onRefused(2));
    await()
        .until(
            () -> {
              System.gc();
              return starter.get() == null && refused.get() == null;
            });
    assertThat(bindings.choose().round()).isEqualTo(1);
  }

  private static WeakReference<Thread> inNewThread(Runnable call) throws InterruptedException {
    Thread thread = new Thread(call);
    thread.start();
    thread.join();
    return new WeakReference<>(thread);
  }
}
