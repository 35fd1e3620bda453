package dev.holdfast.engine.flow;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.session.ManualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RateLimitedReadsTest {

  private static final Duration WINDOW = Duration.ofNanos(RateLimitedReads.WINDOW_NANOS);

  private final ManualTime time = new ManualTime();
  private final RateLimitedReads<String> reads = new RateLimitedReads<>(2, 3);
  private final List<CompletableFuture<String>> calls = new ArrayList<>();

  private CompletableFuture<Optional<String>> read(String key) {
    return reads.read(
        key,
        time,
        () -> {
          CompletableFuture<String> call = new CompletableFuture<>();
          calls.add(call);
          return call;
        });
  }

  private Optional<String> read(String key, String response) {
    CompletableFuture<Optional<String>> result = read(key);
    calls.forEach(call -> call.complete(response));
    return result.join();
  }

  @Test
  void readInFlight_isShared_andSurvivesCancellationByOneCaller() {
    read("a").cancel(false);
    time.advance(WINDOW.multipliedBy(3));

    assertThat(read("a", "first")).contains("first");
    assertThat(calls).hasSize(1);
  }

  @Test
  void keyAtItsLimit_reusesLastResultUntilWindowEnds() {
    assertThat(read("a", "first")).contains("first");
    assertThat(read("a", "second")).contains("second");
    assertThat(read("a", "third")).contains("second");

    time.advance(WINDOW);

    assertThat(read("a", "fourth")).contains("fourth");
  }

  @Test
  void totalLimitReached_skipsNewKeysUntilWindowEnds() {
    List.of("a", "b", "c").forEach(key -> assertThat(read(key, key)).contains(key));
    assertThat(read("d", "d")).isEmpty();

    time.advance(WINDOW);

    assertThat(read("d", "d")).contains("d");
  }

  @Test
  void unfinishedReads_countTowardsTheLimitOfLaterWindows() {
    List.of("a", "b", "c").forEach(key -> assertThat(read(key)).isNotDone());
    time.advance(WINDOW.multipliedBy(3));

    assertThat(read("d", "late")).isEmpty();
    time.advance(WINDOW);
    assertThat(read("d", "d")).contains("d");
  }

  @Test
  void failedRead_yieldsEmptyResult() {
    CompletableFuture<Optional<String>> failed = read("a");
    calls.get(0).completeExceptionally(new IllegalStateException("unreachable"));
    CompletableFuture<Optional<String>> thrown =
        reads.read(
            "b",
            time,
            () -> {
              throw new IllegalStateException("closed");
            });

    assertThat(failed).isCompletedWithValue(Optional.empty());
    assertThat(thrown).isCompletedWithValue(Optional.empty());
  }
}
