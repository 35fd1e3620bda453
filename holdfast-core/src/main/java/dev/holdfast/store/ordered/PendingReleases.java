package dev.holdfast.store.ordered;

import dev.holdfast.spi.ResourceId;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * A client's releases in flight. Calls may execute in any order, so a try or a query waits for
 * these; otherwise it could find what was just released. Thread-safe.
 */
public final class PendingReleases {
  private record Release(ResourceId resource, CompletableFuture<?> answer) {}

  private final Set<Release> pending = ConcurrentHashMap.newKeySet();

  /** Starts empty. */
  public PendingReleases() {}

  <T> CompletableFuture<T> add(ResourceId resource, CompletableFuture<T> answer) {
    Release release = new Release(resource, answer);
    pending.add(release);
    return answer.whenComplete((value, failure) -> pending.remove(release));
  }

  /** Completes when the current releases of some resources have succeeded or failed. */
  public CompletableFuture<Void> done(Predicate<ResourceId> which) {
    return CompletableFuture.allOf(
            pending.stream()
                .filter(release -> which.test(release.resource()))
                .map(Release::answer)
                .toArray(CompletableFuture<?>[]::new))
        .exceptionally(failure -> null);
  }
}
