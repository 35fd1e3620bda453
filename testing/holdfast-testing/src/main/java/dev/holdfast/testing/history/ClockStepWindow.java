package dev.holdfast.testing.history;

import java.util.Optional;

/**
 * A time in which a store may have given locks to others under their holders, as its clock was
 * stepped: what clients believe about leases from before proves nothing then. Tokens rise from
 * grant to grant all the same.
 *
 * @param fromNanos a moment before it began, see {@link HistoryLog}
 * @param untilNanos when every client knows at the latest whether it holds
 */
public record ClockStepWindow(long fromNanos, long untilNanos) {

  /** What a client hands on to its own threads has these bits of the token above zero. */
  private static final long LOCAL_HANDOFF_MASK = 1_023;

  /** What a lease still proves. */
  Optional<ObservedLease> checkablePartOf(ObservedLease lease) {
    if (lease.requestNanos() > untilNanos || lease.lastValidNanos() < fromNanos) {
      return Optional.of(lease);
    }
    if (lease.enterNanos() < fromNanos) {
      return Optional.of(lease.truncatedAt(fromNanos));
    }
    boolean handedOffLocally = lease.tokenKnown() && (lease.token() & LOCAL_HANDOFF_MASK) != 0;
    return handedOffLocally ? Optional.empty() : Optional.of(lease.asUnconfirmed());
  }
}
