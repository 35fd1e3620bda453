package dev.holdfast.verification.bank.service;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.springframework.stereotype.Component;

/** Holds transfers at their {@link Breakpoint} until the run resumes them. */
@Component
class Breakpoints {

  private static final Duration MAX_WAIT = Duration.ofMinutes(5);

  private long resumedUpTo = -1;

  synchronized void await(long transfer) {
    System.out.println(Breakpoint.reachedLine(transfer));
    long deadline = System.nanoTime() + MAX_WAIT.toNanos();
    try {
      while (transfer > resumedUpTo) {
        long left = deadline - System.nanoTime();
        if (left <= 0) {
          throw new IllegalStateException("Transfer " + transfer + " was never resumed");
        }
        TimeUnit.NANOSECONDS.timedWait(this, left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted at a breakpoint", e);
    }
  }

  synchronized void resumeUpTo(long transfer) {
    resumedUpTo = transfer;
    notifyAll();
  }
}
