package dev.holdfast.store.support;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The calls whose responses a closing session must deliver first. When the close is confirmed, the
 * client treats every unanswered release as having an unknown outcome. Awaiting the response itself
 * is not enough, because the close could overtake the caller's callback on another thread.
 * Thread-safe.
 */
public final class PendingCalls {

  private final Set<CompletableFuture<?>> undelivered = ConcurrentHashMap.newKeySet();

  /** Starts empty. */
  public PendingCalls() {}

  /** Tracks a call until the callbacks of the returned future have run. */
  @SuppressWarnings("CollectionUndefinedEquality") // The set compares futures by identity.
  public <T extends @Nullable Object> CompletableFuture<T> track(CompletableFuture<T> call) {
    CompletableFuture<T> response = new CompletableFuture<>();
    CompletableFuture<Boolean> delivered = new CompletableFuture<>();
    undelivered.add(delivered);
    var _ =
        call.whenComplete((value, failure) -> {
          if (failure == null) {
            response.complete(value);
          } else {
            response.completeExceptionally(failure);
          }
          undelivered.remove(delivered);
          delivered.complete(true);
        });
    return response;
  }

  /** Completes when the responses or failures of the calls tracked so far have been delivered. */
  public CompletableFuture<Void> whenDelivered() {
    return CompletableFuture.allOf(undelivered.toArray(CompletableFuture<?>[]::new));
  }
}
