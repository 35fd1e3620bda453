package dev.holdfast.tck;

/** An optional feature of a store. */
public enum Capability {
  /** Waiters queue in the store in FIFO order. */
  QUEUE,
  /**
   * Each request has its own queue position, even within one session, and holders are notified when
   * a waiter arrives.
   */
  PLACES,
  /** A release notifies the next waiter, without polling. */
  HANDOFF_MESSAGE,
  /** The store tracks sessions, so any client can identify a holder. */
  SESSIONS,
  /** Operators can list and revoke leases. */
  OPERATOR,
  /** A session can be ended without its client's knowledge: {@link StoreUnderTest#endSession}. */
  END_SESSION,
  /** When a session ends, the store grants its locks to the next waiters without polling. */
  SERVES_AT_END,
  /**
   * A lock's record can be deleted without its holder's knowledge: {@link StoreUnderTest#forget}.
   */
  FORGET,
  /** Several locks can be requested in one step: {@code StoreSession.requestTogether}. */
  TOGETHER,
  /** A resource can have concurrent holders: read locks and semaphores. */
  UNITS,
  /** The store supports countdown latches. */
  LATCHES,
  /**
   * A release reports exactly whether another request holds even when it succeeds, and the grant
   * that follows reports exactly whether others wait.
   */
  EXACT_RELEASE
}
