package dev.holdfast.engine.flow;

/** The order in which queued calls are sent. Renewals are never queued. */
public enum Priority {
  /**
   * Calls on a held lease for which a caller is waiting: releasing it, or setting its lease time or
   * minimum hold time.
   */
  LEASE,
  /** Cancellations, other clean-up and latch commands. */
  BACKGROUND,
  /** Acquisitions, polls and queries. */
  REQUEST
}
