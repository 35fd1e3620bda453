package dev.holdfast.engine.queue;

import dev.holdfast.engine.request.Effects;
import dev.holdfast.spi.Scheduler.Timer;
import dev.holdfast.spi.Token;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a lock held in the store (its <i>grant</i>) after its last lease was released, so that this
 * client's next acquisition is a local handoff, which needs no store call. A grant is cached only
 * while this client has no other lease or waiter for the lock, and every new waiter either reuses
 * or releases it.
 *
 * <pre>
 * in use --released, nobody waits--> cached --acquired with the same options--> in use
 * cached --cache time elapses, or any other waiter arrives--> released in the store
 * cached --disconnect, overdue renewal or shutdown--> released in the store
 * </pre>
 *
 * <p>Guarded by the queue's mutex.
 */
public final class CachedGrant {

  private final LocalQueue queue;
  private final StoreRequest request;

  private boolean cached;
  private int handoffs;
  private long expiryNanos;
  // The expiry timer. It keeps running while the grant is reused, so that each lock and unlock need
  // not cancel and reschedule it.
  private @Nullable Timer timer;

  CachedGrant(LocalQueue queue, StoreRequest request) {
    this.queue = queue;
    this.request = request;
  }

  /**
   * Returns a predicate that matches the fencing tokens of the currently cached grant, if there is
   * one. Acquires the mutex.
   */
  public static LongPredicate tokensOf(@Nullable LocalQueue queue) {
    CachedGrant grant = queue == null ? null : queue.read(() -> queue.lockState().cachedGrant());
    return token -> grant != null && grant.request.grantSequence() == Token.sequence(token);
  }

  /** Releases the grant of a lease if it has been cached. Acquires the mutex. */
  public static void evict(EngineLease lease) {
    lease.queue().transition(lease.request()::releaseIfCached);
  }

  /**
   * Caches a grant, if that is allowed, after the last lease on it has been released. Each reuse
   * counts against the {@link HandoffBudget}. That bounds the wait of another client even if this
   * client misses the notification that it is waiting.
   *
   * @param handoffs how often the grant has been handed off or shared so far
   */
  static boolean tryCache(EngineLease lease, int handoffs, long nowNanos) {
    StoreRequest request = lease.request();
    return lease.spec().options().isCacheable()
        && lease.allowsHandoff()
        && request.handoffAllowed(handoffs, nowNanos)
        && request.releaseState().cachedGrant().tryCache(lease.spec(), handoffs, nowNanos);
  }

  private boolean tryCache(AcquireSpec spec, int handoffsSoFar, long nowNanos) {
    if (!canServe(spec, nowNanos)
        || queue.lockState().hasLeasesOrWaiters()
        || !queue.client().grantCache().tryAdd()) {
      return false;
    }
    cached = true;
    handoffs = handoffsSoFar;
    expiryNanos = nowNanos + spec.options().cacheTime().toNanos();
    queue.lockState().setCachedGrant(this);
    if (timer == null) {
      scheduleExpiry(nowNanos);
    }
    return true;
  }

  private boolean canServe(AcquireSpec spec, long nowNanos) {
    return spec.units() == request.spec().units()
        && spec.options().equals(request.spec().options())
        && request.state() == RequestState.GRANTED
        && !request.releaseState().hasMinimumHold()
        && !request.budget().contended()
        && queue.client().grantCache().isAboveFloor(request.grantSequence())
        && !request.failing()
        && request.remainingNanos(nowNanos) > 0
        && !queue.client().closed();
  }

  /** Grants the lock to a new waiter and returns true, or else releases the grant. */
  boolean reuseOrRelease(Waiter waiter, Effects effects) {
    long nowNanos = queue.client().nanos();
    if (expiryNanos - nowNanos <= 0
        || !canServe(waiter.spec(), nowNanos)
        || request.session().isSuspect(nowNanos)) {
      release(effects);
      return false;
    }
    leaveCache();
    request.modeState().reuseGrant(waiter, request, handoffs + 1, effects);
    return true;
  }

  /** Releases the grant in the store, unless it is in use. */
  void release(Effects effects) {
    if (cached) {
      leaveCache();
      request.withdraw(effects);
      var _ = queue.client().asyncReleases().add(queue.resource(), request.released());
    }
  }

  void onRequestFinished() {
    leaveCache();
    if (timer != null) {
      timer.cancel();
    }
  }

  private void leaveCache() {
    if (cached) {
      cached = false;
      queue.lockState().setCachedGrant(null);
      queue.client().grantCache().remove();
    }
  }

  private void scheduleExpiry(long nowNanos) {
    timer =
        queue
            .context()
            .scheduler()
            .schedule(() -> queue.transition(this::onTimer), expiryNanos - nowNanos);
  }

  private void onTimer(Effects effects) {
    timer = null;
    long nowNanos = queue.client().nanos();
    if (expiryNanos - nowNanos <= 0) {
      release(effects);
    } else if (cached) {
      scheduleExpiry(nowNanos);
    }
  }
}
