package dev.holdfast.spring;

import dev.holdfast.Lease;
import dev.holdfast.spring.intercept.HeldLocks;
import java.util.Optional;

/** Access to the lease that the calling thread holds through {@link Locked}. */
public final class Locks {

  private Locks() {}

  /**
   * Returns the lease of the calling thread's innermost {@link Locked} method. The lease is visible
   * only to that thread, not to threads that the method starts or to asynchronous stages of its
   * result.
   *
   * @return the lease; empty outside of such methods
   */
  public static Optional<Lease> currentLease() {
    return HeldLocks.current();
  }
}
