package dev.holdfast.store.ordered;

import dev.holdfast.store.support.Futures;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps at most one read per key in flight. Callers that arrive meanwhile share the next read, so
 * every caller gets a read that was sent after its call, and observes its own earlier writes. If
 * the read in flight fails, those callers fail too, which limits their wait to about one timeout.
 *
 * <p>Thread-safe. The monitor guards the map, and is not held while calling out.
 *
 * @param <K> the key that identifies what is read
 * @param <V> the result, which must be immutable
 */
public final class SharedReads<K, V> {
  // A key is present while its read is in flight. The value is the future of the next read, or null
  // if no caller awaits one.
  private final Map<K, @Nullable CompletableFuture<V>> inFlight = new HashMap<>();

  /** Creates an instance with no reads in flight. */
  public SharedReads() {}

  /**
   * Reads a key. One caller's {@code read} may run on behalf of the others. All suppliers for a key
   * must therefore be equivalent, and each must compute its deadline only when it is invoked.
   */
  public CompletableFuture<V> read(K key, Supplier<CompletableFuture<V>> read) {
    synchronized (this) {
      if (inFlight.containsKey(key)) {
        return inFlight.computeIfAbsent(key, sameKey -> new CompletableFuture<>()).copy();
      }
      inFlight.put(key, null);
    }
    CompletableFuture<V> result = new CompletableFuture<>();
    start(key, read, result);
    return result;
  }

  private void start(K key, Supplier<CompletableFuture<V>> read, CompletableFuture<V> result) {
    CompletableFuture<V> sent = new CompletableFuture<>();
    Futures.forward(read, sent);
    var _ =
        sent.whenComplete((value, failure) -> {
          if (failure != null) {
            CompletableFuture<V> next = removeNext(key, false);
            result.completeExceptionally(failure);
            if (next != null) {
              next.completeExceptionally(failure);
            }
            return;
          }
          // Complete the result first: a caller that reads again immediately can then share the
          // next read.
          result.complete(value);
          CompletableFuture<V> next = removeNext(key, true);
          if (next != null) {
            start(key, read, next);
          }
        });
  }

  private synchronized @Nullable CompletableFuture<V> removeNext(K key, boolean startsNext) {
    CompletableFuture<V> next = inFlight.remove(key);
    if (next != null && startsNext) {
      inFlight.put(key, null);
    }
    return next;
  }
}
