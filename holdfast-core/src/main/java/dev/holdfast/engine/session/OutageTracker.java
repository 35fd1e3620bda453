package dev.holdfast.engine.session;

import dev.holdfast.ClientOverloadedException;
import dev.holdfast.HoldfastException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ResourceId;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how long a lock, semaphore or latch has been unreachable, or migrating between servers.
 * Waits without a timeout fail after a long outage, but not during a migration. Guarded by the
 * mutex of the object that owns this tracker.
 */
public final class OutageTracker {

  private static final Logger LOGGER = System.getLogger(OutageTracker.class.getName());

  private enum State {
    SERVING,
    /** The resource is migrating between servers. */
    MIGRATING,
    /** Still migrating, and a warning has been logged. */
    MIGRATING_WARNED,
    /** The store is unreachable. */
    UNREACHABLE
  }

  private State state = State.SERVING;
  private long sinceNanos;
  private @Nullable HoldfastException lastFailure;

  /** Ends the outage or migration, because the store has responded. */
  public void reset() {
    state = State.SERVING;
    lastFailure = null;
  }

  /** Drops the last failure to free its memory. The outage continues. */
  public void discardFailure() {
    lastFailure = null;
  }

  /** Whether nothing has failed since the last {@link #reset}. */
  public boolean isAvailable() {
    return state == State.SERVING;
  }

  /** Starts an outage, unless one is in progress. */
  public void begin(long nowNanos) {
    if (state != State.UNREACHABLE) {
      state = State.UNREACHABLE;
      sinceNanos = nowNanos;
    }
  }

  /**
   * Records a failed call.
   *
   * @return an action to run outside the mutex; it logs a warning if a migration has lasted too
   *     long, and otherwise does nothing
   */
  public Runnable recordFailure(
      RetryPolicy policy, ResourceId resource, long nowNanos, HoldfastException cause) {
    lastFailure = cause;
    boolean migrating = policy.repeatsIndefinitely(cause);
    if (!migrating) {
      begin(nowNanos);
    } else if (state == State.SERVING || state == State.UNREACHABLE) {
      state = State.MIGRATING;
      sinceNanos = nowNanos;
    } else if (state == State.MIGRATING && nowNanos - sinceNanos >= RetryPolicy.OUTAGE_NANOS_MAX) {
      state = State.MIGRATING_WARNED;
      return () ->
          LOGGER.log(
              Level.WARNING,
              "{0}'': still waiting after 30s: {1}",
              Failures.messagePrefix(resource),
              cause.getMessage());
    }
    return () -> {};
  }

  /** How much longer retrying is worthwhile, if the store has paused its grants; otherwise 0. */
  public long remainingPauseNanos(long nowNanos) {
    return RetryPolicy.remainingPauseNanos(lastFailure, nowNanos);
  }

  /** Whether the outage has lasted so long that waits without a timeout should fail. */
  public boolean limitExceeded(long nowNanos) {
    return state == State.UNREACHABLE && nowNanos - sinceNanos >= RetryPolicy.OUTAGE_NANOS_MAX;
  }

  /** The exception for a caller that stops waiting during this outage. */
  public HoldfastException failure(LockStore store, ResourceId resource, String suffix) {
    String problem =
        lastFailure == null
            ? store.description() + " can't be reached: no response"
            : lastFailure.getMessage();
    return lastFailure instanceof ClientOverloadedException
        ? new ClientOverloadedException(
            problem + suffix, resource.name(), store.address(), lastFailure)
        : new StoreUnavailableException(
            problem + suffix, resource.name(), store.address(), lastFailure);
  }
}
