package dev.holdfast.engine.queue;

import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.time.TimerSlot;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;

/**
 * Warns about threads that ended without unlocking. Their locks stay held until the client closes,
 * because their work may be incomplete.
 */
public final class LeakDetector {

  private static final Logger LOGGER = System.getLogger(LeakDetector.class.getName());

  private final TimerSlot timer;
  private final long periodNanos;
  private final Collection<LocalQueue> queues;

  public LeakDetector(EngineContext context, Duration ttl, Collection<LocalQueue> queues) {
    this.timer = new TimerSlot(context.scheduler());
    this.periodNanos = ttl.toNanos();
    this.queues = queues;
    timer.schedule(this::scan, periodNanos);
  }

  public void stop() {
    timer.close();
  }

  private void scan() {
    for (LocalQueue queue : queues) {
      for (ThreadHold hold : queue.findLeakedHolds()) {
        LOGGER.log(
            Level.WARNING,
            "Thread {0} has ended without unlocking ''{1}''. The lock stays held until its client"
                + " is closed; unlock in a finally block, or use a lease time.",
            hold.owner().getName(),
            queue.resource().name());
      }
    }
    timer.schedule(this::scan, periodNanos);
  }
}
