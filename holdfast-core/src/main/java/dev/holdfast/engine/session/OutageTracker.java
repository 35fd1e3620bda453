package dev.holdfast.engine.session;

import dev.holdfast.ClientOverloadedException;
import dev.holdfast.HoldfastException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ResourceId;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how long a resource has been unreachable or migrating. Only unreachability ends waits that
 * have no limit. Guarded by its owner's mutex.
 */
public final class OutageTracker {

  private static final Logger LOGGER = System.getLogger(OutageTracker.class.getName());

  /** How long an outage may last before unlimited waits fail. */
  private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  private enum Use {
    SERVING,
    /** The resource is migrating between servers. */
    MOVING,
    /** Still migrating, and a warning has been logged. */
    MOVING_LONG,
    /** The store is unreachable. */
    SILENT
  }

  private Use use = Use.SERVING;
  private long sinceNanos;
  private @Nullable HoldfastException reason;

  /** The store responded. */
  public void reset() {
    use = Use.SERVING;
    reason = null;
  }

  /** Whether nothing has failed since the last {@link #reset}. */
  public boolean serving() {
    return use == Use.SERVING;
  }

  /** Starts an outage, unless one is in progress. */
  public void begin(long nowNanos) {
    if (use != Use.SILENT) {
      use = Use.SILENT;
      sinceNanos = nowNanos;
    }
  }

  /**
   * A call has failed.
   *
   * @return what is to be done outside of the mutex; nothing, most of the time
   */
  public Runnable failed(
      LockStore store, ResourceId resource, long nowNanos, HoldfastException why) {
    reason = why;
    if (!store.isMoving(why)) {
      begin(nowNanos);
    } else if (use == Use.SERVING || use == Use.SILENT) {
      use = Use.MOVING;
      sinceNanos = nowNanos;
    } else if (use == Use.MOVING && nowNanos - sinceNanos >= NANOS_MAX) {
      use = Use.MOVING_LONG;
      return () ->
          LOGGER.log(
              Level.WARNING,
              "{0}'': still waiting after 30s: {1}",
              Failures.title(resource),
              why.getMessage());
    }
    return () -> {};
  }

  /** Whether unlimited waits should fail. */
  public boolean tooLong(long nowNanos) {
    return use == Use.SILENT && nowNanos - sinceNanos >= NANOS_MAX;
  }

  /** The exception for a caller that stops waiting during this outage. */
  public HoldfastException failure(LockStore store, ResourceId resource, String suffix) {
    String problem =
        reason == null
            ? store.description() + " can't be reached: no response"
            : reason.getMessage();
    return reason instanceof ClientOverloadedException
        ? new ClientOverloadedException(problem + suffix, resource.name(), store.address(), reason)
        : new StoreUnavailableException(problem + suffix, resource.name(), store.address(), reason);
  }
}
