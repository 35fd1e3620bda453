package dev.holdfast.verification.chaos.worker;

import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** Interrupts a thread during an operation, and ensures that no interrupt arrives after it. */
final class Interrupter {

  private final ScheduledExecutorService timer;

  Interrupter(ScheduledExecutorService timer) {
    this.timer = timer;
  }

  /** Schedules an interrupt of the calling thread. */
  ScheduledFuture<?> interruptAfter(long micros) {
    Thread target = Thread.currentThread();
    return timer.schedule(target::interrupt, micros, TimeUnit.MICROSECONDS);
  }

  /** Cancels the interrupt, or waits for its delivery, and then clears the interrupt flag. */
  static void cancel(ScheduledFuture<?> interrupt) {
    if (!interrupt.cancel(false)) {
      awaitRun(interrupt);
    }
    boolean _ = Thread.interrupted();
  }

  private static void awaitRun(ScheduledFuture<?> interrupt) {
    while (true) {
      try {
        interrupt.get();
        return;
      } catch (InterruptedException e) {
        // This is the interrupt being waited for.
      } catch (ExecutionException | CancellationException e) {
        throw new IllegalStateException("Interrupting a thread can't fail", e);
      }
    }
  }
}
