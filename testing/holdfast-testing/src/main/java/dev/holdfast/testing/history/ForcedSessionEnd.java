package dev.holdfast.testing.history;

import java.util.Optional;

/**
 * The session of a client was ended by somebody else, by force. Others may have its locks from then
 * on, and the client can't know of it at once: until it does, what it believes proves nothing.
 *
 * @param client name of its process
 * @param endNanos a moment before the end, see {@link HistoryLog}
 * @param detectionDeadlineNanos when the client has to know of it at the latest
 */
public record ForcedSessionEnd(String client, long endNanos, long detectionDeadlineNanos) {

  /** Whether a lease from before is believed in for too long. */
  boolean isDetectedTooLateBy(ObservedLease lease) {
    return lease.enterNanos() < endNanos && lease.lastValidNanos() > detectionDeadlineNanos;
  }

  /** What a lease of the client still proves; nothing if it may be one of the dead session. */
  Optional<ObservedLease> checkablePartOf(ObservedLease lease) {
    if (lease.lastValidNanos() <= endNanos || lease.enterNanos() > detectionDeadlineNanos) {
      return Optional.of(lease);
    }
    return lease.enterNanos() < endNanos
        ? Optional.of(lease.truncatedAt(endNanos))
        : Optional.empty();
  }
}
