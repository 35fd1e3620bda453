package dev.holdfast.engine.session;

import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.SlowStart;

/**
 * The services that all parts of one client's engine share.
 *
 * @param scheduler the timer for renewals, polls and lease times
 * @param waitTimer the timer for callers' timeouts; separate so that a large number of them cannot
 *     delay renewals
 * @param callbacks runs application code
 * @param slowStart the time that timeouts exclude
 */
public record EngineContext(
    LockStore store,
    TimeSource time,
    Scheduler scheduler,
    Scheduler waitTimer,
    Callbacks callbacks,
    LeaseLogs logs,
    SlowStart slowStart) {

  /** A context with one timer, which logs on the calling thread. */
  public EngineContext(LockStore store, TimeSource time, Scheduler scheduler, Callbacks callbacks) {
    this(
        store,
        time,
        scheduler,
        scheduler,
        callbacks,
        LeaseLogs.of(time, scheduler, Runnable::run),
        SlowStart.NONE);
  }
}
