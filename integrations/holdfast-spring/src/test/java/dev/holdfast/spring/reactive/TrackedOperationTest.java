package dev.holdfast.spring.reactive;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;

/** Tests when a cancellation reaches the driver. */
class TrackedOperationTest {

  private final List<Object> events = new ArrayList<>();
  private final BaseSubscriber<Object> subscriber = new BaseSubscriber<>() {};

  @Test
  void cancellationWhileSubscribing_followsTheDriversRequest() {
    start(
        Flux.never()
            .doOnRequest(_ -> events.add("requested"))
            .doOnCancel(() -> events.add("cancelled"))
            .doFirst(subscriber::cancel));

    assertThat(events).containsExactly("abandoned", "requested", "cancelled");
  }

  @Test
  void cancellationDuringRowsThatHaveArrived_stopsThem() {
    start(Flux.range(1, 3).doOnNext(events::add).doOnNext(_ -> subscriber.cancel()));

    assertThat(events).containsExactly(1, "abandoned");
  }

  private void start(Flux<?> operation) {
    new TrackedOperation(operation, subscriber, () -> events.add("abandoned")).start();
  }
}
