package dev.holdfast.tck.time;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;

/**
 * The clocks and timer of one simulated machine. Its monotonic clock drifts against the reference
 * time, and its wall clock has a fixed offset. Thread-safe.
 */
public final class SkewedTime implements TimeSource, Scheduler {

  private final VirtualTime reference;
  private final int driftPerMille;
  private final long wallOffsetMillis;

  /**
   * Creates the clocks of one machine.
   *
   * @param reference the true time
   * @param driftPerMille the drift in parts per thousand; negative for a slow clock
   * @param wallOffset how far the wall clock is ahead
   */
  public SkewedTime(VirtualTime reference, int driftPerMille, Duration wallOffset) {
    this.reference = reference;
    this.driftPerMille = driftPerMille;
    this.wallOffsetMillis = wallOffset.toMillis();
  }

  @Override
  public long nanos() {
    // Drift is computed from the elapsed time, because the reference clock may wrap around.
    return reference.nanos() + reference.elapsedNanos() / 1_000 * driftPerMille;
  }

  @Override
  public long wallMillis() {
    return reference.wallMillis() + wallOffsetMillis;
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    // Round up, so that the task never runs early by this machine's clock. Otherwise a task that
    // rechecks its deadline would loop.
    long referenceDelayNanos =
        delayNanos <= 0 ? 0 : (delayNanos / (1_000 + driftPerMille) + 1) * 1_000 + 1_000;
    return reference.schedule(task, referenceDelayNanos);
  }
}
