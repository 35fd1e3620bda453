package dev.holdfast.engine.session;

import dev.holdfast.spi.ResourceId;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the releases that run in the background: asynchronous releases, and releases of cached
 * locks. Later calls for the same resource wait for them, and so does closing the client. A release
 * is <i>pending</i> until it completes, or until the timeout of a blocking release has passed.
 *
 * <p>Thread-safe, and takes no engine mutex. Futures complete on a store or timer thread.
 */
public final class AsyncReleases {

  /** How long a release is awaited. */
  public static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  // One timer serves all releases, because scheduling one per release would wake the timer thread
  // on every unlock.
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private record Release(CompletableFuture<Boolean> completedInTime, long deadlineNanos) {}

  private final EngineContext context;
  private final Set<Release> pending = ConcurrentHashMap.newKeySet();
  private final Map<ResourceId, CompletableFuture<?>> byResource = new ConcurrentHashMap<>();
  private final AtomicBoolean checkScheduled = new AtomicBoolean();

  public AsyncReleases(EngineContext context) {
    this.context = context;
  }

  /**
   * Tracks a release. The result completes with true when the release completes, or with false on
   * timeout.
   */
  public CompletableFuture<Boolean> add(ResourceId resource, CompletableFuture<?> release) {
    CompletableFuture<Boolean> completedInTime = new CompletableFuture<>();
    Release tracked = new Release(completedInTime, context.time().nanos() + TIMEOUT_NANOS);
    pending.add(tracked);
    CompletableFuture<?> all =
        byResource.merge(resource, completedInTime, CompletableFuture::allOf);
    var unusedRemoval = all.thenRun(() -> byResource.remove(resource, all));
    var unusedEnd = release.thenRun(() -> stopAwaiting(tracked, true));
    scheduleCheck();
    return completedInTime;
  }

  /**
   * Completes when the resource's current releases are no longer pending; null if there are none.
   */
  public @Nullable CompletableFuture<?> pendingFor(ResourceId resource) {
    return byResource.get(resource);
  }

  private void stopAwaiting(Release release, boolean completed) {
    pending.remove(release);
    release.completedInTime().complete(completed);
  }

  private void scheduleCheck() {
    if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
      var _ = context.waitTimer().schedule(this::expireOverdue, CHECK_INTERVAL_NANOS);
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
