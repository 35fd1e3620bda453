package dev.holdfast.redis.connection;

import dev.holdfast.spi.Scheduler;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tries candidates in order until one succeeds. The next one starts when an attempt fails, or in
 * parallel when an attempt is slow. Runs on the caller's, timer and network threads.
 */
final class StaggeredRace<C, T> {

  private final Function<C, CompletionStage<T>> attempt;
  private final Consumer<T> discard;
  private final Predicate<Throwable> conclusive;
  private final Scheduler scheduler;
  private final Duration delay;
  private final CompletableFuture<T> result = new CompletableFuture<>();

  // Guarded by this, which is never held during a callback.
  private final Queue<C> remaining;
  private int running;
  private @Nullable Throwable reason;

  /**
   * Starts nothing yet.
   *
   * @param candidates at least one
   * @param attempt must complete within a bounded time
   * @param discard frees a result that lost the race
   * @param conclusive whether a failure rules out the candidates that have not started
   */
  StaggeredRace(
      List<C> candidates,
      Function<C, CompletionStage<T>> attempt,
      Consumer<T> discard,
      Predicate<Throwable> conclusive,
      Scheduler scheduler,
      Duration delay) {
    this.remaining = new ArrayDeque<>(candidates);
    this.attempt = attempt;
    this.discard = discard;
    this.conclusive = conclusive;
    this.scheduler = scheduler;
    this.delay = delay;
  }

  /** Completes with the first success; otherwise with a conclusive failure, or the first one. */
  CompletionStage<T> begin() {
    startNext();
    return result;
  }

  private synchronized @Nullable C takeNext() {
    if (result.isDone() || remaining.isEmpty()) {
      return null;
    }
    running++;
    return remaining.remove();
  }

  private void startNext() {
    C candidate = takeNext();
    if (candidate == null) {
      return;
    }
    // Composed, so that an attempt that throws counts as failed.
    CompletionStage<T> started = CompletableFuture.completedFuture(candidate).thenCompose(attempt);
    Scheduler.Timer slow = scheduler.schedule(this::startNext, delay.toNanos());
    started.whenComplete(
        (value, failure) -> {
          slow.cancel();
          if (failure != null) {
            failed(failure, conclusive.test(failure))
                .ifPresentOrElse(result::completeExceptionally, this::startNext);
          } else if (!result.complete(value)) {
            discard.accept(value);
          }
        });
  }

  /** Returns the failure of the whole race, if this was its last attempt. */
  private synchronized Optional<Throwable> failed(Throwable failure, boolean isConclusive) {
    running--;
    if (isConclusive) {
      remaining.clear();
    }
    if (isConclusive || reason == null) {
      reason = failure;
    }
    return running == 0 && remaining.isEmpty() ? Optional.of(reason) : Optional.empty();
  }
}
