package dev.holdfast.engine.latch;

import static dev.holdfast.engine.latch.RoundBindings.OPEN_ROUND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.engine.latch.RoundBindings.Choice;
import java.lang.ref.WeakReference;
import org.junit.jupiter.api.Test;

/** The cases that {@code LatchReuseContract} cannot arrange: races, numbering and memory. */
class RoundBindingsTest {

  private final RoundBindings bindings = new RoundBindings();

  @Test
  void concurrentWaits_leaveNoBinding() throws Exception {
    for (long refusingRound : new long[] {1, 2}) {
      bindings.onStarted(1);
      Choice wait = bindings.choose();
      inNewThread(() -> {
        bindings.onRefused(refusingRound);
        bindings.onEnded(bindings.choose());
      });
      bindings.onEnded(wait);
      assertThat(bindings.choose().round()).isEqualTo(OPEN_ROUND);
    }
  }

  /** An etcd that has lost its data numbers the rounds from the beginning. */
  @Test
  void refusalByALowerNumber_replacesTheStartedRound() throws Exception {
    inNewThread(() -> bindings.onStarted(9));
    bindings.onRefused(2);
    assertThat(bindings.choose().round()).isEqualTo(2);
  }

  @Test
  void lateResultOfAnAsynchronousWait_keepsALaterRound() {
    bindings.onStarted(1);
    Choice wait = bindings.choose();
    bindings.onRefused(2);
    bindings.onEnded(wait);
    assertThat(bindings.choose().round()).isEqualTo(2);
    bindings.onStarted(3);
    bindings.onEnded(wait);
    assertThat(bindings.choose().round()).isEqualTo(3);
  }

  @Test
  void threadsThatHaveEnded_areCollected() throws Exception {
    WeakReference<Thread> starter = inNewThread(() -> bindings.onStarted(1));
    WeakReference<Thread> refused = inNewThread(() -> bindings.onRefused(2));
    await()
        .until(() -> {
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
