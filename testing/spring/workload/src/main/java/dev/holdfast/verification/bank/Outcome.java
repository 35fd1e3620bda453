package dev.holdfast.verification.bank;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;

/**
 * The result of a money transfer, as the HTTP client saw it.
 *
 * @param label {@code acknowledged}, or the failure that the service or the HTTP client reported
 */
record Outcome(String label) {

  static final Outcome ACKNOWLEDGED = new Outcome("acknowledged");
  static final Outcome FENCED = new Outcome(FencedRollbackException.class.getSimpleName());
  static final Outcome BUSY = new Outcome(LockNotAcquiredException.class.getSimpleName());
  static final Outcome NO_RESPONSE = new Outcome("no response");

  boolean isAcknowledged() {
    return equals(ACKNOWLEDGED);
  }

  /** Whether Holdfast promises that nothing was committed. Other failures leave that unknown. */
  boolean isRolledBack() {
    return equals(FENCED) || equals(BUSY);
  }

  @Override
  public String toString() {
    return label;
  }
}
