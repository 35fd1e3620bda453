package dev.holdfast.store.support;

import dev.holdfast.spi.Serial;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many background calls of a store are in flight, so that session renewals do not queue
 * behind them. Calls beyond the limit wait in a FIFO backlog. The backlog has no limit of its own.
 * Callers must bound it, either by deduplicating calls by key or by submitting one call at a time
 * per queue entry or watch.
 *
 * <p>Any thread may call. All state is confined to the serial executor. A call may start on any
 * thread that submits or completes a call, so it must not block.
 */
public final class CallLimiter {
  private static final int DEFAULT_LIMIT = 32;

  private final Serial serial = new Serial();
  private final Map<Object, Runnable> backlog = new LinkedHashMap<>();
  private int freeSlots;

  /** Creates a limiter for calls with small responses. */
  public CallLimiter() {
    this(DEFAULT_LIMIT);
  }

  /** Creates a limiter that allows {@code limit} calls in flight. */
  public CallLimiter(int limit) {
    this.freeSlots = limit;
  }

  /**
   * Starts a call when there is room. The call must compute its deadline only then, and must not
   * wait for another call of this limiter.
   */
  public <T extends @Nullable Object> CompletableFuture<T> submit(
      Supplier<? extends CompletionStage<T>> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    enqueue(result, call, result);
    return result;
  }

  /**
   * Submits a call that handles its own failures. If a call with the same key is waiting, this one
   * replaces it and takes its position.
   */
  public void submit(Object key, Supplier<? extends CompletionStage<?>> call) {
    enqueue(key, () -> call.get().thenApply(result -> true), new CompletableFuture<Boolean>());
  }

  /** Drops the call with this key unless it has started. */
  public void cancel(Object key) {
    serial.run(() -> backlog.remove(key));
  }

  private <T extends @Nullable Object> void enqueue(
      Object key, Supplier<? extends CompletionStage<T>> call, CompletableFuture<T> result) {
    Runnable start =
        () -> {
          var _ = result.whenComplete((value, failure) -> serial.run(this::onFinished));
          Futures.forward(call, result);
        };
    serial.run(() -> {
      if (freeSlots > 0) {
        freeSlots--;
        start.run();
      } else {
        backlog.put(key, start);
      }
    });
  }

  private void onFinished() {
    if (backlog.isEmpty()) {
      freeSlots++;
      return;
    }
    Iterator<Runnable> oldest = backlog.values().iterator();
    Runnable start = oldest.next();
    oldest.remove();
    start.run();
  }
}
