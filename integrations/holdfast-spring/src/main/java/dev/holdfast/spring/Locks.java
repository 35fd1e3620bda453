package dev.holdfast.spring;

import dev.holdfast.Lease;
import dev.holdfast.spring.intercept.HeldLocks;
import java.util.Optional;

/** Access to the lease that the calling thread holds through {@link Locked}. */
public final class Locks {

  private Locks() {}

  /**
   * The lease of the innermost {@link Locked} method that the calling thread is in. Only that
   * thread sees it: not other threads that the method starts, nor the stages of what it returns.
   *
   * @return the lease; empty outside of such methods
   */
  public static Optional<Lease> currentLease() {
    return HeldLocks.current();
  }
}
