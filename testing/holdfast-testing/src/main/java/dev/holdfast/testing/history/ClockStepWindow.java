package dev.holdfast.testing.history;

import java.util.Optional;

/**
 * A period in which the store may have expired leases early because its wall clock jumped. Holders
 * can wrongly consider their leases valid during it, so mutual exclusion is not checked. Fencing
 * tokens must still increase from grant to grant.
 *
 * @param fromNanos a time just before the jump, on the clock of {@link HistoryLog}
 * @param untilNanos the deadline by which every client must have detected a loss
 */
public record ClockStepWindow(long fromNanos, long untilNanos) {

  /**
   * The fencing token bits that count local handoffs, in which a client passes a lock between its
   * own threads without the store. A lease that was handed off may belong to a grant from before
   * the clock step.
   */
  private static final long LOCAL_HANDOFF_MASK = 1_023;

  /** Returns the part of a lease that can still be checked, if any. */
  Optional<ObservedLease> checkablePartOf(ObservedLease lease) {
    if (lease.requestNanos() > untilNanos || lease.lastValidNanos() < fromNanos) {
      return Optional.of(lease);
    }
    if (lease.acquiredNanos() < fromNanos) {
      return Optional.of(lease.truncatedAt(fromNanos));
    }
    boolean handedOffLocally = lease.tokenKnown() && (lease.token() & LOCAL_HANDOFF_MASK) != 0;
    return handedOffLocally ? Optional.empty() : Optional.of(lease.asUnconfirmed());
  }
}
