package dev.holdfast.engine.flow;

import dev.holdfast.spi.Scheduler;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the rate of optional reads per time window. Callers with the same key share the read that
 * is in flight. Once the per-key or total limit is reached, a key that was read in this window gets
 * its last result, and any other key gets an empty result.
 *
 * <p>Called on any thread; a window ends on the timer thread. The fields are guarded by the mutex,
 * and no read starts or completes under it.
 */
public final class RateLimitedReads<T> {

  static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The last read of a key, and the number of its reads in this window. */
  private record Read<T>(CompletableFuture<Optional<T>> result, int count) {}

  private final ReentrantLock mutex = new ReentrantLock();
  private final int perKeyMax;
  private final int totalMax;
  private final Map<Object, Read<T>> reads = new HashMap<>();
  // The number of reads that started in this window or were in flight at its start; 0 while no
  // window is open.
  private int readsInWindow;

  RateLimitedReads(int perKeyMax, int totalMax) {
    this.perKeyMax = perKeyMax;
    this.totalMax = totalMax;
  }

  /** Never fails: the result is empty if the read failed or was skipped. */
  public CompletableFuture<Optional<T>> read(
      Object key, Scheduler timer, Supplier<? extends CompletionStage<T>> call) {
    CompletableFuture<Optional<T>> result = new CompletableFuture<>();
    boolean opensWindow;
    mutex.lock();
    try {
      Read<T> last = reads.get(key);
      if (last != null
          && (!last.result().isDone() || last.count() >= perKeyMax || readsInWindow >= totalMax)) {
        return last.result().copy();
      }
      if (readsInWindow >= totalMax) {
        return CompletableFuture.completedFuture(Optional.empty());
      }
      reads.put(key, new Read<>(result, last == null ? 1 : last.count() + 1));
      opensWindow = readsInWindow++ == 0;
    } finally {
      mutex.unlock();
    }
    if (opensWindow) {
      endWindowLater(timer);
    }
    var _ =
        CompletableFuture.completedFuture(call)
            .thenCompose(Supplier::get)
            .whenComplete((@Nullable T value, @Nullable Throwable failure) ->
                result.complete(Optional.ofNullable(value)));
    return result.copy();
  }

  private void endWindowLater(Scheduler timer) {
    var _ = timer.schedule(() -> endWindow(timer), WINDOW_NANOS);
  }

  private void endWindow(Scheduler timer) {
    mutex.lock();
    try {
      reads.values().removeIf(read -> read.result().isDone());
      reads.replaceAll((key, read) -> new Read<>(read.result(), 1));
      readsInWindow = reads.size();
      if (readsInWindow == 0) {
        return;
      }
    } finally {
      mutex.unlock();
    }
    endWindowLater(timer);
  }
}
