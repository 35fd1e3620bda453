package dev.holdfast.engine.session;

import dev.holdfast.spi.ResourceId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The releases that no caller waits for: asynchronous ones, and those of cached grants. The
 * client's later calls about the same resource wait for them instead, and so does closing the
 * client. Each is awaited until it is <i>settled</i>: confirmed, or as overdue as a blocking
 * release would be.
 *
 * <p>Thread-safe, and takes no engine mutex. Futures complete on a store or timer thread.
 */
public final class AsyncReleases {

  /** How long a release is awaited. */
  public static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  // One timer serves all releases, because a timer for each would wake its thread in every cycle.
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private record Release(CompletableFuture<Boolean> settled, long deadlineNanos) {}

  private final EngineContext context;
  private final Set<Release> unsettled = ConcurrentHashMap.newKeySet();
  private final Map<ResourceId, CompletableFuture<?>> byResource = new ConcurrentHashMap<>();
  private final AtomicBoolean checkScheduled = new AtomicBoolean();

  public AsyncReleases(EngineContext context) {
    this.context = context;
  }

  /** Tracks a release. The result completes when it is settled, with whether it has ended. */
  public CompletableFuture<Boolean> add(ResourceId resource, CompletableFuture<?> release) {
    CompletableFuture<Boolean> settled = new CompletableFuture<>();
    Release tracked = new Release(settled, context.time().nanos() + TIMEOUT_NANOS);
    unsettled.add(tracked);
    CompletableFuture<?> all = byResource.merge(resource, settled, CompletableFuture::allOf);
    var unusedRemoval = all.thenRun(() -> byResource.remove(resource, all));
    var unusedEnd = release.thenRun(() -> settle(tracked, true));
    scheduleCheck();
    return settled;
  }

  /** Completes when the resource's current releases are settled; null if there are none. */
  public @Nullable CompletableFuture<?> of(ResourceId resource) {
    return byResource.get(resource);
  }

  /** One future for each release that is not settled yet. */
  public List<CompletableFuture<?>> all() {
    return unsettled.stream().<CompletableFuture<?>>map(Release::settled).toList();
  }

  private void settle(Release release, boolean ended) {
    unsettled.remove(release);
    release.settled().complete(ended);
  }

  private void scheduleCheck() {
    if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
      var unused = context.waitTimer().schedule(this::settleOverdue, CHECK_INTERVAL_NANOS);
    }
  }

  private void settleOverdue() {
    checkScheduled.set(false);
    long nowNanos = context.time().nanos();
    for (Release release : unsettled) {
      if (release.deadlineNanos() - nowNanos <= 0) {
        settle(release, false);
      }
    }
    if (!unsettled.isEmpty()) {
      scheduleCheck();
    }
  }
}
