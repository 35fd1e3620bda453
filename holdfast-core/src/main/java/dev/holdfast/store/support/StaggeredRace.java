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
  private final Predicate<Throwable> conclusive;
  private final Scheduler scheduler;
  private final Duration delay;
  private final CompletableFuture<T> result = new CompletableFuture<>();
  private final Serial serial = new Serial();

  // Confined to the serial executor.
  private final Queue<C> remaining;
  private int running;
  private @Nullable Throwable reason;

  /**
   * Starts nothing yet.
   *
   * @param candidates at least one
   * @param attempt must complete within a bounded time
   * @param discard closes a result that lost the race
   * @param conclusive whether a failure rules out the candidates that have not started
   */
  public StaggeredRace(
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
  public CompletionStage<T> start() {
    serial.run(this::startNext);
    return result;
  }

  private void startNext() {
    if (result.isDone() || remaining.isEmpty()) {
      return;
    }
    running++;
    // Composed, so that an attempt that throws counts as failed.
    CompletionStage<T> started =
        CompletableFuture.completedFuture(remaining.remove()).thenCompose(attempt);
    Scheduler.Timer slow = scheduler.schedule(() -> serial.run(this::startNext), delay.toNanos());
    started.whenComplete(
        (value, failure) -> {
          slow.cancel();
          if (failure != null) {
            serial.run(() -> onFailure(failure));
          } else if (!result.complete(value)) {
            discard.accept(value);
          }
        });
  }

  private void onFailure(Throwable failure) {
    running--;
    if (conclusive.test(failure)) {
      remaining.clear();
      reason = failure;
    } else if (reason == null) {
      reason = failure;
    }
    if (running == 0 && remaining.isEmpty()) {
      result.completeExceptionally(reason);
    } else {
      startNext();
    }
  }
}
