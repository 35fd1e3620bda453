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
 * Runs a session's calls one at a time per lock. In the key layout of {@code etcdctl lock}, all
 * requests of a session for one lock use the same key, so one request's key must be deleted before
 * the next request writes it.
 */
final class PerLockSequencer {

  /** The pending requests and calls for one lock. */
  static final class LockQueue {

    /**
     * The requests in FIFO order; only the first is stored in etcd. Confined to the running call.
     */
    final Map<RequestId, Request> requests = new LinkedHashMap<>();

    /**
     * The request whose release was sent but has not succeeded yet. Confined to the running call.
     */
    @Nullable RequestId pendingRelease;

    // Confined to the serial executor.
    private final Deque<Runnable> calls = new ArrayDeque<>();
    private boolean callRunning;

    /** Whether a request is at the head of the local queue. */
    boolean isFirst(RequestId id) {
      return !requests.isEmpty() && requests.keySet().iterator().next().equals(id);
    }
  }

  private final Serial serial = new Serial();

  // Confined to the serial executor.
  private final Map<ResourceId, LockQueue> queues = new HashMap<>();

  /** Runs a call when the earlier calls for the lock have completed. */
  <T> CompletableFuture<T> call(ResourceId lock, Function<LockQueue, CompletionStage<T>> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    serial.run(() -> {
      LockQueue lockQueue = queues.computeIfAbsent(lock, first -> new LockQueue());
      lockQueue.calls.add(() -> {
        CompletableFuture<T> running =
            CompletableFuture.completedFuture(lockQueue).thenCompose(call);
        var _ =
            running.whenComplete(
                (value, failure) -> serial.run(() -> onCallCompleted(lock, lockQueue)));
        Futures.forward(() -> running, result);
      });
      runNext(lock, lockQueue);
    });
    return result;
  }

  private void onCallCompleted(ResourceId lock, LockQueue lockQueue) {
    lockQueue.callRunning = false;
    runNext(lock, lockQueue);
  }

  private void runNext(ResourceId lock, LockQueue lockQueue) {
    if (lockQueue.callRunning) {
      return;
    }
    Runnable next = lockQueue.calls.poll();
    if (next != null) {
      lockQueue.callRunning = true;
      next.run();
    } else if (lockQueue.requests.isEmpty()) {
      queues.remove(lock, lockQueue);
    }
  }
}
