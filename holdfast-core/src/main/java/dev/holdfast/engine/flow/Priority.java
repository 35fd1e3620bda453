package dev.holdfast.engine.flow;

/** The order in which queued calls are sent. Renewals are never queued. */
public enum Priority {
  /** Calls about a lease that a caller awaits: a release, a lease time or a minimum hold. */
  LEASE,
  /** Cancellations, other clean-up and latch commands. */
  BACKGROUND,
  /** Acquisitions, polls and queries. */
  REQUEST
}
