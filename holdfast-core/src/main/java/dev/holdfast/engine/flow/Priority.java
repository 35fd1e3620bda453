package dev.holdfast.engine.flow;

/** The order in which queued calls are sent. Renewals are never queued. */
public enum Priority {
  /**
   * Calls that release a lease, or set its lease time or minimum hold time. They go first, because
   * a caller is waiting for them.
   */
  LEASE,
  /** Cancellations, other clean-up and latch commands. */
  BACKGROUND,
  /** Acquisitions, polls and queries. */
  REQUEST
}
