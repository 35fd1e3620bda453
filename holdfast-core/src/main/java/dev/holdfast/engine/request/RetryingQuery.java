package dev.holdfast.engine.request;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.store.support.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A question to the store. It changes nothing there, so while the store can't be reached it is
 * asked again, for as long as one command may take: a moment later there may be another connection,
 * or another primary.
 *
 * <pre>
 *   ASKING --answered, refused--> over
 *     ^  '--not reached--> PAUSING --time is over, client closed--> over
 *     '-----------------------'
 * </pre>
 *
 * <p>One call is on its way at a time, and each leads to the next, on the store's threads and the
 * timer.
 */
public final class RetryingQuery<T> {

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final SessionServices client;
  private final Supplier<CompletionStage<T>> call;
  private final long deadlineNanos;
  private final CompletableFuture<T> answer = new CompletableFuture<>();
  private final Runnable giveUp = this::giveUp;

  // Why the last call failed; written before anything is arranged that gives up.
  private volatile @Nullable Throwable reason;

  private RetryingQuery(SessionServices client, Supplier<CompletionStage<T>> call) {
    this.client = client;
    this.call = call;
    this.deadlineNanos = client.nanos() + client.context().store().commandTimeout().toNanos();
  }

  /**
   * Asks.
   *
   * @param call asks the store once
   * @return the answer, on a thread of the store or the timer; or why there is none
   */
  public static <T> CompletableFuture<T> run(
      SessionServices client, Supplier<CompletionStage<T>> call) {
    RetryingQuery<T> question = new RetryingQuery<>(client, call);
    question.send();
    return question.answer;
  }

  private void send() {
    if (!answer.isDone()) {
      call.get().whenComplete(this::onAnswer);
    }
  }

  private void onAnswer(@Nullable T value, @Nullable Throwable failure) {
    long remainingNanos = deadlineNanos - client.nanos();
    if (failure == null) {
      answer.complete(value);
    } else if (remainingNanos <= 0
        || !(Futures.cause(failure) instanceof StoreUnavailableException)) {
      answer.completeExceptionally(failure);
    } else {
      boolean first = reason == null;
      reason = failure;
      if (first) {
        bound(remainingNanos);
      }
      var unused = client.context().scheduler().schedule(this::send, PAUSE_NANOS);
    }
  }

  /** Sees to it that there is an end, whatever becomes of the next calls. */
  private void bound(long remainingNanos) {
    Scheduler.Timer limit = client.context().scheduler().schedule(giveUp, remainingNanos);
    client.closingTasks().add(giveUp);
    var unused =
        answer.whenComplete(
            (value, failure) -> {
              limit.cancel();
              client.closingTasks().remove(giveUp);
            });
  }

  private void giveUp() {
    Throwable why = reason;
    if (why != null) {
      answer.completeExceptionally(why);
    }
  }
}
