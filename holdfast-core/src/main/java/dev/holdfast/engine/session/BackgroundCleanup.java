package dev.holdfast.engine.session;

import dev.holdfast.engine.flow.CallQueue;
import dev.holdfast.engine.flow.Priority;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreSession;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A session's best-effort cleanup calls. They are not retried: after a failure the store repeats
 * its notification, or the session expires. Thread-safe.
 */
final class BackgroundCleanup {

  private static final Logger LOGGER = System.getLogger(BackgroundCleanup.class.getName());

  private final StoreSession store;
  private final CallQueue calls;
  // The requests for which a cleanup release is in flight. Prevents concurrent releases of one
  // request.
  private final Set<RequestId> releasing = ConcurrentHashMap.newKeySet();

  BackgroundCleanup(StoreSession store, CallQueue calls) {
    this.store = store;
    this.calls = calls;
  }

  /**
   * Releases a grant that arrived after its request had finished, unless its release is already in
   * flight.
   */
  void release(RequestId id, ResourceId resource) {
    release(id, resource, () -> {});
  }

  /** Releases the revoked grant of a finished request, and then acknowledges the revocation. */
  void releaseRevoked(RequestId id, ResourceId resource) {
    release(id, resource, () -> acknowledge(id));
  }

  private void release(RequestId id, ResourceId resource, Runnable onReleased) {
    if (!releasing.add(id)) {
      return;
    }
    var _ =
        calls
            .submit(Priority.BACKGROUND, resource, () -> store.release(resource, id))
            .whenComplete((answer, failure) -> {
              releasing.remove(id);
              if (failure == null) {
                onReleased.run();
              } else {
                LOGGER.log(Level.DEBUG, "Releasing the orphaned grant " + id + " failed", failure);
              }
            });
  }

  /** Acknowledges a revocation. */
  void acknowledge(RequestId id) {
    var _ =
        calls
            .submit(Priority.BACKGROUND, () -> store.acknowledge(id))
            .whenComplete((done, failure) -> {
              if (failure != null) {
                LOGGER.log(
                    Level.DEBUG, "Acknowledging the revocation of " + id + " failed", failure);
              }
            });
  }

  /** Closes a lost session immediately, bypassing the call queue. */
  void closeLostSession() {
    var _ = toSuccessFlag(store.close());
  }

  /**
   * Ends a closing client's session; completes with whether the store has confirmed. The call is
   * queued behind the pending releases, so that those are sent first and their waiters are
   * notified.
   */
  CompletableFuture<Boolean> close() {
    return toSuccessFlag(calls.submit(Priority.BACKGROUND, store::close));
  }

  private CompletableFuture<Boolean> toSuccessFlag(CompletionStage<Void> closing) {
    return closing
        .handle((done, failure) -> {
          if (failure != null) {
            LOGGER.log(Level.DEBUG, "Closing session " + store.id() + " failed", failure);
          }
          return failure == null;
        })
        .toCompletableFuture();
  }
}
