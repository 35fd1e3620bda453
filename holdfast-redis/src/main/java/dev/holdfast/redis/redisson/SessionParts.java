package dev.holdfast.redis.redisson;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** What a session, its claims and its events share. Mutable fields are confined to the serial. */
final class SessionParts {

  final Hashes hashes;
  final StoreContext context;
  final Serial serial = new Serial();
  final Map<RequestId, Claim> claims = new HashMap<>();
  long renewals;
  long disconnects;
  boolean ended;
  private final SessionListener listener;

  SessionParts(Hashes hashes, StoreContext context, SessionListener listener) {
    this.hashes = hashes;
    this.context = context;
    this.listener = listener;
  }

  /** Notifies the engine. Called on the serial. */
  void emit(Consumer<SessionListener> event) {
    if (!ended) {
      event.accept(listener);
    }
  }

  /** Starts a call on the serial. */
  <T> CompletionStage<T> call(Supplier<CompletionStage<T>> call) {
    CompletableFuture<Boolean> turn = new CompletableFuture<>();
    CompletionStage<T> result = turn.thenCompose(begun -> call.get());
    serial.run(() -> turn.complete(true));
    return result;
  }

  /**
   * The same result, delivered on the serial. Called on the serial, so dependents run there too.
   */
  <T> CompletionStage<T> resume(CompletionStage<T> stage) {
    CompletableFuture<T> result = new CompletableFuture<>();
    stage.whenComplete(
        (value, failure) ->
            serial.run(
                () -> {
                  if (failure == null) {
                    result.complete(value);
                  } else {
                    result.completeExceptionally(failure);
                  }
                }));
    return result;
  }

  /** Runs a task on the serial after a delay. */
  Scheduler.Timer schedule(Runnable task, Duration delay) {
    return context.scheduler().schedule(() -> serial.run(task), delay.toNanos());
  }
}
