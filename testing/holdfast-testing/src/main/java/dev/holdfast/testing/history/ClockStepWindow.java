package dev.holdfast.testing.history;

import java.util.Optional;

/**
 * A period in which the store may have expired leases early because its wall clock jumped. During
 * this period, holders can wrongly consider their leases valid, so mutual exclusion is not checked.
 * Fencing tokens must still increase from grant to grant.
 *
 * @param fromNanos a time just before the jump, on the clock of {@link HistoryLog}
 * @param untilNanos the deadline by which every client must have detected a loss
 */
public record ClockStepWindow(long fromNanos, long untilNanos) {

  /**
   * The low bits of a fencing token, which count local handoffs. In a local handoff, a client
   * passes a lock between its own threads without calling the store. The new lease reuses the old
   * grant, which may predate the clock step.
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
