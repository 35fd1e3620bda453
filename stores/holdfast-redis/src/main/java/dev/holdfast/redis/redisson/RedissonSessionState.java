package dev.holdfast.redis.redisson;

import dev.holdfast.redis.connection.RenewalSlack;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * State shared by a {@link RedissonSession}, its requests and its event listener. Mutable fields
 * are confined to the dispatcher, {@code events}, which runs tasks one at a time.
 */
final class RedissonSessionState {

  private static final int BACKGROUND_IN_FLIGHT_MAX = 32;

  final HashCommands hashes;
  final StoreContext context;
  final SessionEventDispatcher events;
  // That of the hashes, which are renewed after the native session.
  final RenewalSlack renewalSlack;
  final Map<RequestId, RedissonRequest> requests = new HashMap<>();
  private final CallLimiter backgroundTasks = new CallLimiter(BACKGROUND_IN_FLIGHT_MAX);
  long renewalCount;
  long disconnectCount;

  RedissonSessionState(HashCommands hashes, StoreContext context, SessionListener listener) {
    this.hashes = hashes;
    this.context = context;
    this.events = new SessionEventDispatcher(listener);
    this.renewalSlack = new RenewalSlack(context.time());
  }

  /** Starts a call on the dispatcher. */
  <T> CompletionStage<T> callOnDispatcher(Supplier<CompletionStage<T>> call) {
    CompletableFuture<Boolean> start = new CompletableFuture<>();
    CompletionStage<T> result = start.thenCompose(started -> call.get());
    events.execute(() -> start.complete(true));
    return result;
  }

  /**
   * Like {@link #callOnDispatcher}, for work that the store starts by itself. The number of such
   * calls in flight is limited.
   */
  <T> void runInBackground(Object key, Supplier<CompletionStage<T>> call) {
    backgroundTasks.submit(key, () -> callOnDispatcher(call));
  }

  /**
   * Cancels the task that was passed to {@link #runInBackground} with this key, unless it has
   * started.
   */
  void cancelBackgroundTask(Object key) {
    backgroundTasks.cancel(key);
  }

  /**
   * Returns a stage that completes with the same result on the dispatcher. Must be called on the
   * dispatcher, so that dependent stages run there too.
   */
  <T> CompletionStage<T> onDispatcher(CompletionStage<T> stage) {
    CompletableFuture<T> result = new CompletableFuture<>();
    stage.whenComplete((value, failure) ->
        events.execute(() -> {
          if (failure == null) {
            result.complete(value);
          } else {
            result.completeExceptionally(failure);
          }
        }));
    return result;
  }

  /** Runs a task on the dispatcher after a delay. */
  Scheduler.Timer schedule(Runnable task, Duration delay) {
    return context.scheduler().schedule(() -> events.execute(task), delay.toNanos());
  }
}
