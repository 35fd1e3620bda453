package dev.holdfast.store.support;

import dev.holdfast.spi.Serial;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the calls in flight that a store starts on its own, so that renewals do not queue behind
 * them. The others start in FIFO order. Callers limit that backlog by submitting one call at a time
 * for each entry or watch.
 *
 * <p>Thread-safe. All state is confined to tasks of the {@link Serial}.
 */
public final class CallLimiter {
  private static final int DEFAULT_LIMIT = 32;

  private final Serial serial = new Serial();
  private final Queue<Runnable> backlog = new ArrayDeque<>();
  private int free;

  /** A limiter for calls with small responses. */
  public CallLimiter() {
    this(DEFAULT_LIMIT);
  }

  /** A limiter that allows the given number of calls in flight. */
  public CallLimiter(int limit) {
    this.free = limit;
  }

  /**
   * Starts a call when there is room, on any thread. The call must compute its deadline only then,
   * and must not wait for another call of this limiter.
   */
  public <T extends @Nullable Object> CompletableFuture<T> submit(
      Supplier<? extends CompletionStage<T>> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable start =
        () -> {
          var unused = result.whenComplete((value, failure) -> serial.run(this::onCallFinished));
          Futures.pass(call, result);
        };
    serial.run(
        () -> {
          if (free > 0) {
            free--;
            start.run();
          } else {
            backlog.add(start);
          }
        });
    return result;
  }

  private void onCallFinished() {
    Runnable next = backlog.poll();
    if (next == null) {
      free++;
    } else {
      next.run();
    }
  }
}
