package dev.holdfast.redis.redlock;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Serial;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A resettable timer whose task runs on a serial executor. Confined to that executor. */
final class SerialTimer {

  private final RedlockContext redlock;
  private final Serial serial;
  private Scheduler.@Nullable Timer timer;

  SerialTimer(RedlockContext redlock, Serial serial) {
    this.redlock = redlock;
    this.serial = serial;
  }

  /** Schedules a task, and cancels the previous one. */
  void set(Duration delay, Runnable task) {
    cancel();
    timer = redlock.schedule(() -> serial.run(task), delay);
  }

  void cancel() {
    Scheduler.Timer pending = timer;
    if (pending != null) {
      pending.cancel();
      timer = null;
    }
  }
}
