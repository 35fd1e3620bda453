package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import java.util.concurrent.locks.ReentrantLock;

/** Interrupts the thread of a {@code @Locked} method if its lease is lost while the method runs. */
final class InterruptOnLoss {

  private final Thread thread = Thread.currentThread();
  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex.
  private boolean methodEnded;
  // Guarded by mutex.
  private boolean interruptSent;

  InterruptOnLoss(Lease lease) {
    lease.onLost(this::onLost);
  }

  private void onLost() {
    mutex.lock();
    try {
      if (!methodEnded) {
        interruptSent = true;
        thread.interrupt();
      }
    } finally {
      mutex.unlock();
    }
  }

  /**
   * Called when the method ends. Clears an interrupt that the method did not consume, so that its
   * caller does not see it.
   */
  void end() {
    mutex.lock();
    try {
      methodEnded = true;
      if (interruptSent) {
        boolean unused = Thread.interrupted();
      }
    } finally {
      mutex.unlock();
    }
  }
}
