package dev.holdfast.engine.session;

import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;

/**
 * What every part of one client's engine shares.
 *
 * @param store the store
 * @param time the clocks
 * @param scheduler the timer
 * @param waitTimer ends the waits of callers, of which there may be more than it can keep up with
 * @param callbacks runs application code
 */
public record EngineContext(
    LockStore store,
    TimeSource time,
    Scheduler scheduler,
    Scheduler waitTimer,
    Callbacks callbacks) {

  /** A context with one timer. */
  public EngineContext(LockStore store, TimeSource time, Scheduler scheduler, Callbacks callbacks) {
    this(store, time, scheduler, scheduler, callbacks);
  }
}
