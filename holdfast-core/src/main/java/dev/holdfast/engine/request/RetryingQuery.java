package dev.holdfast.engine.request;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.flow.Priority;
import dev.holdfast.engine.session.RetryPolicy;
import dev.holdfast.engine.session.RetryPolicy.Limit;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.store.support.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent call, retried within a {@link Limit} while the store is unavailable, to ride out a
 * reconnect or failover. Attempts run one after the other on store and timer threads.
 */
public final class RetryingQuery<T> {

  private final SessionServices client;
  private final Supplier<CompletionStage<T>> call;
  private final Limit limit;
  private final long startNanos;
  private final CompletableFuture<T> result = new CompletableFuture<>();
  private final Runnable timeoutTask = this::failWithLastError;

  // Written before the timeout task is scheduled, or registered to run when the client closes.
  private volatile @Nullable Throwable lastFailure;

  // Written by the thread that handles a failure.
  private volatile long deadlineNanos;

  private RetryingQuery(SessionServices client, Limit limit, Supplier<CompletionStage<T>> call) {
    this.client = client;
    this.limit = limit;
    this.call = call;
    client.context().slowStart().observeQuery();
    startNanos = client.nanos();
  }

  /** Starts the query. The result completes on a store or timer thread. */
  public static <T> CompletableFuture<T> run(
      SessionServices client, Limit limit, Supplier<CompletionStage<T>> call) {
    RetryingQuery<T> query = new RetryingQuery<>(client, limit, call);
    query.send();
    return query.result;
  }

  /** Like {@link #run}, for a read that waits in the call queue for at most one command timeout. */
  static <T> CompletableFuture<T> read(
      SessionServices client, ResourceId resource, Supplier<CompletionStage<T>> call) {
    return run(client, Limit.DEFAULT, () -> enqueue(client, resource, call));
  }

  private static <T> CompletableFuture<T> enqueue(
      SessionServices client, ResourceId resource, Supplier<CompletionStage<T>> call) {
    AtomicBoolean sent = new AtomicBoolean();
    Supplier<CompletionStage<T>> start =
        () -> {
          sent.set(true);
          return call.get();
        };
    CompletableFuture<T> result =
        client.flowControl(resource).calls().submit(Priority.REQUEST, resource, start);
    if (!sent.get()) {
      Runnable failIfUnsent =
          () -> {
            if (!sent.get()) {
              result.completeExceptionally(client.backlog().timeoutFailure(resource.name()));
            }
          };
      long limitNanos = client.context().store().commandTimeout().toNanos();
      Scheduler.Timer limit = client.context().scheduler().schedule(failIfUnsent, limitNanos);
      var _ = result.whenComplete((value, failure) -> limit.cancel());
    }
    return result;
  }

  private void send() {
    if (!result.isDone()) {
      call.get().whenComplete(this::onResponse);
    }
  }

  private void onResponse(@Nullable T value, @Nullable Throwable failure) {
    if (failure != null && (lastFailure == null || client.retryPolicy().endsEarly(limit))) {
      deadlineNanos = startNanos + client.retryPolicy().repeatNanos(limit);
    }
    long remainingNanos = deadlineNanos - client.nanos();
    if (failure == null) {
      result.complete(value);
    } else if (remainingNanos <= 0
        || !(Futures.cause(failure) instanceof StoreUnavailableException)) {
      result.completeExceptionally(failure);
    } else {
      boolean first = lastFailure == null;
      lastFailure = failure;
      if (first) {
        scheduleTimeout(remainingNanos);
      }
      var _ = client.context().scheduler().schedule(this::send, RetryPolicy.DELAY_NANOS);
    }
  }

  /** Guarantees completion, even if a later attempt hangs. */
  private void scheduleTimeout(long remainingNanos) {
    Scheduler.Timer timer = client.context().scheduler().schedule(timeoutTask, remainingNanos);
    client.closingTasks().add(timeoutTask);
    var _ =
        result.whenComplete((value, failure) -> {
          timer.cancel();
          client.closingTasks().remove(timeoutTask);
        });
  }

  private void failWithLastError() {
    Throwable cause = lastFailure;
    if (cause != null) {
      result.completeExceptionally(cause);
    }
  }
}
