package dev.holdfast.engine.session;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ResourceId;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * How long the store has been of no use for one lock or latch, and why: it gives no sign of life,
 * or it says that what is asked for is being moved. Only the first ends waits that have no limit.
 * Guarded by its user.
 */
public final class OutageTracker {

  private static final Logger LOGGER = System.getLogger(OutageTracker.class.getName());

  /** How long callers without a limit wait for a store that gives no sign of life. */
  private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  private enum Use {
    /** The store has given a sign of life so far. */
    SERVING,
    /** It answers, and moves what is asked for. */
    MOVING,
    /** As before, for so long that people were told. */
    MOVING_LONG,
    /** It gives no sign of life. */
    SILENT
  }

  private Use use = Use.SERVING;
  private long sinceNanos;
  private @Nullable HoldfastException reason;

  /** The store gives signs of life. */
  public void reset() {
    use = Use.SERVING;
    reason = null;
  }

  /** The store gives no sign of life. */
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
              "{0}'': for 30 seconds {1}. Waiting on.",
              Failures.title(resource),
              why.getMessage());
    }
    return () -> {};
  }

  /** Whether a caller without a limit need not bear it any longer. */
  public boolean tooLong(long nowNanos) {
    return use == Use.SILENT && nowNanos - sinceNanos >= NANOS_MAX;
  }

  /** The exception for a caller that stops waiting during this outage. */
  public HoldfastException failure(LockStore store, ResourceId resource, String suffix) {
    String problem =
        reason == null
            ? store.description() + " can't be reached: it gave no answer"
            : reason.getMessage();
    return new StoreUnavailableException(
        problem + suffix, resource.name(), store.address(), reason);
  }
}
