package dev.holdfast.tck;

/** An optional feature of a store. */
public enum Capability {
  /** Waiters queue in the store in FIFO order. */
  QUEUE,
  /**
   * Each request has its own place (position) in the store's queue, even within one session, and
   * holders are notified when a waiter arrives.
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
   * Tests can make the store forget a lock, by deleting its record without notifying the holder:
   * {@link StoreUnderTest#forget}.
   */
  FORGET,
  /**
   * Several locks can be requested together, in a single store call: {@code
   * StoreSession.requestTogether}.
   */
  TOGETHER,
  /**
   * A resource's capacity is divided into units that several holders can hold concurrently, as read
   * locks and semaphores require.
   */
  UNITS,
  /** The store supports countdown latches. */
  LATCHES,
  /**
   * The store's contention flags are exact, not conservative: a successful release reports whether
   * another request holds the resource, and the next grant reports whether other requests are
   * waiting.
   */
  EXACT_RELEASE
}
