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

  private record Release(CompletableFuture<Boolean> confirmedInTime, long deadlineNanos) {}

  private final EngineContext context;
  private final Set<Release> pending = ConcurrentHashMap.newKeySet();
  private final Map<ResourceId, CompletableFuture<?>> byResource = new ConcurrentHashMap<>();
  private final AtomicBoolean checkScheduled = new AtomicBoolean();

  public AsyncReleases(EngineContext context) {
    this.context = context;
  }

  /** Tracks a release. The result completes when it is settled, with whether it has ended. */
  public CompletableFuture<Boolean> add(ResourceId resource, CompletableFuture<?> release) {
    CompletableFuture<Boolean> confirmedInTime = new CompletableFuture<>();
    Release tracked = new Release(confirmedInTime, context.time().nanos() + TIMEOUT_NANOS);
    pending.add(tracked);
    CompletableFuture<?> all = byResource.merge(resource, confirmedInTime, CompletableFuture::allOf);
    var unusedRemoval = all.thenRun(() -> byResource.remove(resource, all));
    var unusedEnd = release.thenRun(() -> stopAwaiting(tracked, true));
    scheduleCheck();
    return confirmedInTime;
  }

  /** Completes when the resource's current releases are settled; null if there are none. */
  public @Nullable CompletableFuture<?> pendingFor(ResourceId resource) {
    return byResource.get(resource);
  }

  /** One future for each release that is not settled yet. */
  public List<CompletableFuture<?>> allPending() {
    return pending.stream().<CompletableFuture<?>>map(Release::confirmedInTime).toList();
  }

  private void stopAwaiting(Release release, boolean confirmed) {
    pending.remove(release);
    release.confirmedInTime().complete(confirmed);
  }

  private void scheduleCheck() {
    if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
      var unused = context.waitTimer().schedule(this::expireOverdue, CHECK_INTERVAL_NANOS);
    }
  }

  private void expireOverdue() {
    checkScheduled.set(false);
    long nowNanos = context.time().nanos();
    for (Release release : pending) {
      if (release.deadlineNanos() - nowNanos <= 0) {
        stopAwaiting(release, false);
      }
    }
    if (!pending.isEmpty()) {
      scheduleCheck();
    }
  }
}
