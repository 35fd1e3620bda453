package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import java.util.concurrent.locks.ReentrantLock;

/** Interrupts the thread that runs a guarded method when its lease is lost, and not afterwards. */
final class Interruption {

  private final Thread thread = Thread.currentThread();
  private final ReentrantLock guard = new ReentrantLock();
  // Guarded by guard.
  private boolean over;
  // Guarded by guard.
  private boolean done;

  Interruption(Lease lease) {
    lease.onLost(this::lost);
  }

  private void lost() {
    guard.lock();
    try {
      if (!over) {
        done = true;
        thread.interrupt();
      }
    } finally {
      guard.unlock();
    }
  }

  /** The method has ended: an interrupt that it has not noticed is not left to the caller. */
  void end() {
    guard.lock();
    try {
      over = true;
      if (done) {
        boolean unused = Thread.interrupted();
      }
    } finally {
      guard.unlock();
    }
  }
}
