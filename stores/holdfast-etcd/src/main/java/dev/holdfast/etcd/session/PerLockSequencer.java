package dev.holdfast.etcd.session;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.support.Futures;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a session's calls one at a time per lock, so that one request's entry is certainly gone
 * before the next request takes its key.
 */
final class PerLockSequencer {

  /** The pending requests and calls for one lock. */
  static final class LockQueue {

    /** The requests in FIFO order; only the first is stored. Confined to the running call. */
    final Map<RequestId, Request> queue = new LinkedHashMap<>();

    /** The request whose release was attempted. Confined to the running call. */
    @Nullable RequestId releasing;

    // Confined to the serial executor.
    private final Deque<Runnable> calls = new ArrayDeque<>();
    private boolean busy;

    /** Whether a request is at the head of the local queue. */
    boolean isFirst(RequestId id) {
      return !queue.isEmpty() && queue.keySet().iterator().next().equals(id);
    }
  }

  private final Serial serial = new Serial();

  // Confined to the serial executor.
  private final Map<ResourceId, LockQueue> queues = new HashMap<>();

  /** Runs a call when the earlier calls for the lock have completed. */
  <T> CompletableFuture<T> call(ResourceId lock, Function<LockQueue, CompletionStage<T>> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    serial.run(
        () -> {
          LockQueue state = queues.computeIfAbsent(lock, first -> new LockQueue());
          state.calls.add(
              () -> {
                CompletableFuture<T> running =
                    CompletableFuture.completedFuture(state).thenCompose(call);
                var unused =
                    running.whenComplete(
                        (value, failure) -> serial.run(() -> onCallCompleted(lock, state)));
                Futures.forward(() -> running, result);
              });
          runNext(lock, state);
        });
    return result;
  }

  private void onCallCompleted(ResourceId lock, LockQueue state) {
    state.busy = false;
    runNext(lock, state);
  }

  private void runNext(ResourceId lock, LockQueue state) {
    if (state.busy) {
      return;
    }
    Runnable next = state.calls.poll();
    if (next != null) {
      state.busy = true;
      next.run();
    } else if (state.queue.isEmpty()) {
      queues.remove(lock, state);
    }
  }
}
