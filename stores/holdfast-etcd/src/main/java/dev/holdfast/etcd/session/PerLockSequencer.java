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

  /** A lock for which there are requests. */
  static final class Turn {

    /** The requests in FIFO order; only the first is stored. Confined to the running call. */
    final Map<RequestId, Request> queue = new LinkedHashMap<>();

    /** The request whose release was attempted. Confined to the running call. */
    @Nullable RequestId leaving;

    // Touched by tasks of the serial only.
    private final Deque<Runnable> calls = new ArrayDeque<>();
    private boolean busy;

    /** Whether a request has its turn. */
    boolean isFirst(RequestId id) {
      return !queue.isEmpty() && queue.keySet().iterator().next().equals(id);
    }
  }

  private final Serial serial = new Serial();

  // Touched by tasks of the serial only.
  private final Map<ResourceId, Turn> turns = new HashMap<>();

  /** Runs a call when the earlier calls for the lock have completed. */
  <T> CompletableFuture<T> call(ResourceId lock, Function<Turn, CompletionStage<T>> call) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    serial.run(
        () -> {
          Turn turn = turns.computeIfAbsent(lock, first -> new Turn());
          turn.calls.add(
              () -> {
                CompletableFuture<T> made =
                    CompletableFuture.completedFuture(turn).thenCompose(call);
                var unused =
                    made.whenComplete((value, failure) -> serial.run(() -> ended(lock, turn)));
                Futures.pass(() -> made, answer);
              });
          runNext(lock, turn);
        });
    return answer;
  }

  private void ended(ResourceId lock, Turn turn) {
    turn.busy = false;
    runNext(lock, turn);
  }

  private void runNext(ResourceId lock, Turn turn) {
    if (turn.busy) {
      return;
    }
    Runnable next = turn.calls.poll();
    if (next != null) {
      turn.busy = true;
      next.run();
    } else if (turn.queue.isEmpty()) {
      turns.remove(lock, turn);
    }
  }
}
