package dev.holdfast.engine.queue;

import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.TimeUnit;

/**
 * Warns once about each lease that outlasts the leak threshold. It scans, so that a lease needs no
 * timer of its own, and runs on the wait timer, so that a long scan cannot delay renewals.
 */
public final class LongHoldDetector {

  private static final long PERIOD_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
  private static final int SCANS_PER_THRESHOLD = 4;

  private final TimeSource time;
  private final TimerSlot timer;
  private final long thresholdNanos;
  private final long periodNanos;
  private final Collection<LocalQueue> queues;

  public LongHoldDetector(
      EngineContext context, Duration threshold, Collection<LocalQueue> queues) {
    this.time = context.time();
    this.timer = new TimerSlot(context.waitTimer());
    this.thresholdNanos = Waits.checkedNanos(threshold);
    this.periodNanos = Math.max(PERIOD_NANOS_MIN, thresholdNanos / SCANS_PER_THRESHOLD);
    this.queues = queues;
    timer.schedule(this::scan, periodNanos);
  }

  public void stop() {
    timer.close();
  }

  private void scan() {
    long nowNanos = time.nanos();
    for (LocalQueue queue : queues) {
      for (EngineLease lease : queue.leases()) {
        AcquireSite site = lease.spec().site();
        if (site != null
            && nowNanos - lease.acquiredNanos() >= thresholdNanos
            && !lease.isAwaitingOtherLocks()
            && site.markReported()) {
          LeaseWarnings.heldLong(lease, site);
        }
      }
    }
    timer.schedule(this::scan, periodNanos);
  }
}
