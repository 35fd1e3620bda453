package dev.holdfast.testing.history;

import java.util.Optional;

/**
 * A session that was terminated externally. Other clients can acquire its locks immediately, but
 * its own client detects the loss only later. Its leases are not checked between the termination
 * and the detection deadline.
 *
 * @param client the name of the session's process
 * @param endNanos a time just before the termination, on the clock of {@link HistoryLog}
 * @param detectionDeadlineNanos the deadline by which the client must have detected it
 */
public record ForcedSessionEnd(String client, long endNanos, long detectionDeadlineNanos) {

  /** Whether a lease from before the termination was still reported as held after the deadline. */
  boolean wasHeldPastDetectionDeadline(ObservedLease lease) {
    return lease.acquiredNanos() < endNanos && lease.lastValidNanos() > detectionDeadlineNanos;
  }

  /**
   * Returns the part of a lease that can still be checked. Empty if the lease began between the
   * termination and the detection deadline, because it may belong to the terminated session.
   */
  Optional<ObservedLease> checkablePartOf(ObservedLease lease) {
    if (lease.lastValidNanos() <= endNanos || lease.acquiredNanos() > detectionDeadlineNanos) {
      return Optional.of(lease);
    }
    return lease.acquiredNanos() < endNanos
        ? Optional.of(lease.truncatedAt(endNanos))
        : Optional.empty();
  }
}
