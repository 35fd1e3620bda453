package dev.holdfast.engine.queue;

import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.time.TimerSlot;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;

/**
 * Warns of threads that ended without unlocking: their locks stay held as long as the client lives,
 * because nobody else knows whether the work is done.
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
    timer.schedule(this::look, periodNanos);
  }

  public void end() {
    timer.close();
  }

  private void look() {
    for (LocalQueue queue : queues) {
      for (ThreadHold hold : queue.leaked()) {
        LOGGER.log(
            Level.WARNING,
            "Thread {0} has ended without unlocking ''{1}''. The lock stays held until its client"
                + " is closed; unlock in a finally block, or use a lease time.",
            hold.owner().getName(),
            queue.resource().name());
      }
    }
    timer.schedule(this::look, periodNanos);
  }
}
