package dev.holdfast.store.ordered;

import dev.holdfast.spi.ResourceId;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * A client's releases in flight. The store may execute calls in any order. A query or a try-lock
 * therefore lets these releases finish first; otherwise it could see a just-released lock as still
 * held. Thread-safe.
 */
public final class PendingReleases {
  private record Release(ResourceId resource, CompletableFuture<?> response) {}

  private final Set<Release> pending = ConcurrentHashMap.newKeySet();

  /** Starts empty. */
  public PendingReleases() {}

  <T> CompletableFuture<T> add(ResourceId resource, CompletableFuture<T> response) {
    Release release = new Release(resource, response);
    pending.add(release);
    return response.whenComplete((value, failure) -> pending.remove(release));
  }

  /** Completes when the pending releases of the matching resources have succeeded or failed. */
  public CompletableFuture<Void> whenCompleted(Predicate<ResourceId> filter) {
    return CompletableFuture.allOf(
            pending.stream()
                .filter(release -> filter.test(release.resource()))
                .map(Release::response)
                .toArray(CompletableFuture<?>[]::new))
        .exceptionally(failure -> null);
  }
}
