package dev.holdfast.store.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PendingCallsTest {

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void close_followsTheCallersCallback_evenIfItStartsDuringThatCallback(boolean succeeds) {
    PendingCalls pending = new PendingCalls();
    List<String> events = new ArrayList<>();
    CompletableFuture<String> call = new CompletableFuture<>();
    CompletableFuture<Boolean> caller =
        pending
            .track(call)
            .handle((value, failure) -> {
              var _ = pending.whenDelivered().thenRun(() -> events.add("close"));
              events.add("response");
              return failure == null;
            });
    var _ = pending.whenDelivered().thenRun(() -> events.add("close"));

    if (succeeds) {
      call.complete("released");
    } else {
      call.completeExceptionally(new IllegalStateException());
    }

    assertThat(events).containsExactly("response", "close", "close");
    assertThat(caller).isCompletedWithValue(succeeds);
    assertThat(pending.whenDelivered()).isDone();
  }
}
