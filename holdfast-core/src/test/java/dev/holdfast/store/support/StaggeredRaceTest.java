package dev.holdfast.store.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StaggeredRaceTest {

  private final Exception nonFatalFailure = new IOException("down");
  private final Exception fatalFailure = new IOException("refused");

  private final Map<String, CompletableFuture<String>> started = new HashMap<>();
  private final List<String> discarded = new ArrayList<>();
  private final List<Runnable> timers = new ArrayList<>();
  private final CompletableFuture<String> result =
      new StaggeredRace<String, String>(
              List.of("a", "b", "c"),
              name -> started.computeIfAbsent(name, key -> new CompletableFuture<>()),
              discarded::add,
              failure -> fatalFailure.equals(failure.getCause()),
              (task, nanos) -> {
                timers.add(task);
                return () -> timers.remove(task);
              },
              Duration.ofSeconds(1))
          .start()
          .toCompletableFuture();

  @Test
  void slowCandidate_isOvertaken_andItsLateResultDiscarded() {
    assertThat(started).containsOnlyKeys("a");
    timers.remove(0).run();
    started.get("b").complete("b");
    started.get("a").complete("a");
    assertThat(result).isCompletedWithValue("b");
    assertThat(discarded).containsExactly("a");
    assertThat(timers).isEmpty();
  }

  @Test
  void fatalFailure_startsNoNewAttempt_butAwaitsRunningAttempts() {
    timers.remove(0).run();
    started.get("b").completeExceptionally(fatalFailure);
    assertThat(result).isNotDone();
    started.get("a").completeExceptionally(nonFatalFailure);
    assertThat(started).containsOnlyKeys("a", "b");
    assertThatThrownBy(() -> result.getNow("")).hasCause(fatalFailure);
  }
}
