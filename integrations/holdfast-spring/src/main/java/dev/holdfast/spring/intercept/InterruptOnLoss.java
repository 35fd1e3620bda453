package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.spring.held.HeldLocks;
import dev.holdfast.spring.held.LockedCall;
import org.jspecify.annotations.Nullable;

/** Interrupts the thread of a {@code @Locked} method if its lease is lost while the method runs. */
final class InterruptOnLoss {

  private final Thread thread = Thread.currentThread();
  // Both are guarded by this, because the client's callback thread reports the loss.
  private boolean methodEnded;
  private boolean interruptSent;

  /** Leases that an enclosing call holds are left to that call's own {@code onLost} policy. */
  InterruptOnLoss(LockedCall call, @Nullable Lease acquired) {
    if (acquired != null) {
      acquired.onLost(this::onLost);
    }
    for (var held : call.reentered().entrySet()) {
      if (!HeldLocks.isHeldByRunningCall(call.lockId(held.getKey()))) {
        held.getValue().onLost(this::onLost);
      }
    }
  }

  private synchronized void onLost() {
    if (!methodEnded) {
      interruptSent = true;
      thread.interrupt();
    }
  }

  /**
   * Called when the method ends. Clears an interrupt that the method did not consume, so that its
   * caller does not see it.
   */
  synchronized void end() {
    methodEnded = true;
    if (interruptSent) {
      boolean _ = Thread.interrupted();
    }
  }
}
