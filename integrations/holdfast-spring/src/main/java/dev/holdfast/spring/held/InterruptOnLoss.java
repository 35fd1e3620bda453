package dev.holdfast.spring.held;

/** Interrupts the thread of a {@code @Locked} method if its lease is lost while the method runs. */
final class InterruptOnLoss {
  private final Thread thread = Thread.currentThread();

  // Both are guarded by this, because the client's callback thread reports the loss.
  private boolean methodEnded;
  private boolean interruptSent;

  synchronized void onLost() {
    if (!methodEnded && !interruptSent) {
      interruptSent = true;
      thread.interrupt();
    }
  }

  /** Clears an interrupt that the method did not consume, so that its caller does not see it. */
  synchronized void end() {
    methodEnded = true;
    if (interruptSent) {
      boolean _ = Thread.interrupted();
    }
  }
}
