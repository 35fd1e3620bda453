package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import java.util.Optional;

/** The calling thread's holds of one {@code HoldfastLock}, which documents these methods. */
public interface Holds {
  /** What {@link #remainTimeToLive} returns for a free lock. */
  long FREE = -2;

  void unlock();

  boolean isHeld();

  boolean isLocked();

  long count();

  long remainTimeToLive();

  boolean forceUnlock();

  Optional<Lease> currentLease();
}
