package dev.holdfast.engine.queue;

/** The state of a {@link StoreRequest}. {@code StoreRequestTest} has the transition table. */
enum RequestState {
  /** No response and no failure yet. */
  REQUESTING,
  /** The first call failed. If it was sent, the store may or may not have the request. */
  IN_DOUBT,
  QUEUED,
  /**
   * Granted while the session's renewal was overdue, so the session may have expired. The grant is
   * delivered once a renewal succeeds.
   */
  AWAITING_RENEWAL,
  GRANTED,
  /** Granted, with a partial release that the store has not confirmed. */
  SHRINKING,
  /** Withdrawn. The release is sent as soon as no other call is in flight. */
  RELEASING,
  DONE;

  boolean isWaiting() {
    return this == REQUESTING || this == IN_DOUBT || this == QUEUED;
  }

  boolean isGranted() {
    return this == AWAITING_RENEWAL || this == GRANTED || this == SHRINKING;
  }

  boolean isActive() {
    return isWaiting() || isGranted();
  }
}
