package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import java.util.concurrent.locks.ReentrantLock;

/** Interrupts the thread that runs a guarded method when its lease is lost, and not afterwards. */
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

  /** The method has ended: an interrupt that it has not noticed is not left to the caller. */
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
