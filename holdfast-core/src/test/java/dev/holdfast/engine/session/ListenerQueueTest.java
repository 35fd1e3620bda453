package dev.holdfast.engine.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the order of a listener's events, and the handling of a slow listener. */
class ListenerQueueTest {

  private final ManualTime time = new ManualTime();
  private final Queue<Runnable> executor = new ArrayDeque<>();
  private final List<Long> received = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final ListenerQueue queue =
      new ListenerQueue(new RecordingListener(), executor::add, time, warnings::add);

  private final class RecordingListener implements LockListener {
    @Override
    public void onLost(
        LockKind kind, String name, long fencingToken, Duration held, LossReason reason) {
      received.add(fencingToken);
    }
  }

  private void add(int from, int to) {
    IntStream.range(from, to).forEach(token -> add(token));
  }

  private void add(long token) {
    queue.add(
        listener -> listener.onLost(LockKind.LOCK, "k", token, Duration.ZERO, LossReason.EXPIRED));
  }

  private void runAll() {
    while (!executor.isEmpty()) {
      executor.remove().run();
    }
  }

  @Test
  void events_areDeliveredInOrder_byOneTaskAtATime() {
    for (int i = 0; i < 1_000; i++) {
      add(i);
      assertThat(executor).hasSize(1);
    }
    runAll();
    assertThat(received).hasSize(1_000).isSorted();
    add(1_000);
    runAll();
    assertThat(received).hasSize(1_001).isSorted();
    assertThat(warnings).isEmpty();
  }

  @Test
  void manyEvents_areDeliveredInBatches() {
    add(0, 1_000);
    executor.remove().run();
    assertThat(received).hasSizeLessThan(100);
    assertThat(executor).hasSize(1);
  }

  @Test
  void failingListener_receivesTheNextEvent() {
    queue.add(listener -> {
      throw new IllegalStateException("listener failure");
    });
    add(1);
    runAll();
    assertThat(received).containsExactly(1L);
  }

  @Test
  void eventsBeyondTheCapacity_areDropped_andTheirNumberIsLogged() {
    add(0, ListenerQueue.CAPACITY + 7);
    assertThat(executor).hasSize(1);
    assertThat(warnings)
        .singleElement()
        .asString()
        .contains(RecordingListener.class.getName(), "16384 events behind", "dropped");
    runAll();
    assertThat(received).hasSize(ListenerQueue.CAPACITY).isSorted();
    assertThat(warnings).hasSize(2);
    assertThat(warnings.get(1)).contains("has caught up; 7 events were dropped");
    add(99_999);
    runAll();
    assertThat(received).endsWith(99_999L);
    assertThat(warnings).hasSize(2);
  }

  @Test
  void slowListener_isLoggedOnce() {
    add(0);
    time.advance(Duration.ofSeconds(9));
    add(1);
    assertThat(warnings).isEmpty();
    time.advance(Duration.ofSeconds(2));
    add(2, 5);
    assertThat(warnings)
        .singleElement()
        .asString()
        .contains(RecordingListener.class.getName(), "handling one event for more than 10 seconds");
    runAll();
    assertThat(received).hasSize(5);
  }
}
