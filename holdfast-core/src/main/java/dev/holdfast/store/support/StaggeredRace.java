package dev.holdfast.store.support;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Serial;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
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
public final class StaggeredRace<C, T> {

  private final Function<C, CompletionStage<T>> attempt;
  private final Consumer<T> discard;
  private final Predicate<Throwable> isFatal;
  private final Scheduler scheduler;
  private final Duration staggerDelay;
  private final CompletableFuture<T> result = new CompletableFuture<>();
  private final Serial serial = new Serial();

  // Confined to the serial executor.
  private final Queue<C> remainingCandidates;
  private int runningAttempts;
  private @Nullable Throwable failureToReport;

  /**
   * Creates the race without starting it.
   *
   * @param candidates the candidates in order of preference; must not be empty
   * @param attempt tries one candidate, and must complete within a bounded time
   * @param discard closes a result that lost the race
   * @param isFatal whether a failure rules out the candidates that have not started
   */
  public StaggeredRace(
      List<C> candidates,
      Function<C, CompletionStage<T>> attempt,
      Consumer<T> discard,
      Predicate<Throwable> isFatal,
      Scheduler scheduler,
      Duration staggerDelay) {
    this.remainingCandidates = new ArrayDeque<>(candidates);
    this.attempt = attempt;
    this.discard = discard;
    this.isFatal = isFatal;
    this.scheduler = scheduler;
    this.staggerDelay = staggerDelay;
  }

  /**
   * Starts the race. Completes with the first success. If all attempts fail, reports a fatal
   * failure if there was one, and otherwise the first failure.
   */
  public CompletionStage<T> start() {
    serial.run(this::startNext);
    return result;
  }

  private void startNext() {
    if (result.isDone() || remainingCandidates.isEmpty()) {
      return;
    }
    runningAttempts++;
    // thenCompose turns an exception thrown by the attempt into a failed stage.
    CompletionStage<T> started =
        CompletableFuture.completedFuture(remainingCandidates.remove()).thenCompose(attempt);
    Scheduler.Timer staggerTimer =
        scheduler.schedule(() -> serial.run(this::startNext), staggerDelay.toNanos());
    started.whenComplete((value, failure) -> {
      staggerTimer.cancel();
      if (failure != null) {
        serial.run(() -> onFailure(failure));
      } else if (!result.complete(value)) {
        discard.accept(value);
      }
    });
  }

  private void onFailure(Throwable failure) {
    runningAttempts--;
    if (isFatal.test(failure)) {
      remainingCandidates.clear();
      failureToReport = failure;
    } else if (failureToReport == null) {
      failureToReport = failure;
    }
    if (runningAttempts == 0 && remainingCandidates.isEmpty()) {
      result.completeExceptionally(failureToReport);
    } else {
      startNext();
    }
  }
}
