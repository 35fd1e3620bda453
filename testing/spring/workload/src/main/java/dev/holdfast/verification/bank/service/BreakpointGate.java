package dev.holdfast.verification.bank.service;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.springframework.stereotype.Component;

/** Blocks transfers at their {@link Breakpoint} until the chaos test resumes them. */
@Component
class BreakpointGate {

  private static final Duration MAX_WAIT = Duration.ofMinutes(5);

  private long resumedUpTo = -1;

  synchronized void await(long transferId) {
    System.out.println(Breakpoint.reachedLine(transferId));
    long deadline = System.nanoTime() + MAX_WAIT.toNanos();
    try {
      while (transferId > resumedUpTo) {
        long remainingNanos = deadline - System.nanoTime();
        if (remainingNanos <= 0) {
          throw new IllegalStateException("Transfer " + transferId + " was never resumed");
        }
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted at a breakpoint", e);
    }
  }

  synchronized void resumeUpTo(long transferId) {
    resumedUpTo = transferId;
    notifyAll();
  }
}
