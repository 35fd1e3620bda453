package dev.holdfast.testing.history;

import java.util.Optional;

/**
 * The session of a client was ended by somebody else, by force. Others may have its locks from then
 * on, and the client can't know of it at once: until it does, what it believes proves nothing.
 *
 * @param client name of its process
 * @param nanos a moment before the end, see {@link HistoryLog}
 * @param knownNanos when the client has to know of it at the latest
 */
public record ForcedEnd(String client, long nanos, long knownNanos) {

  /** Whether a lease from before is believed in for too long. */
  boolean isMissedBy(ObservedLease lease) {
    return lease.enterNanos() < nanos && lease.lastValidNanos() > knownNanos;
  }

  /** What a lease of the client still proves; nothing if it may be one of the dead session. */
  Optional<ObservedLease> remainderOf(ObservedLease lease) {
    if (lease.lastValidNanos() <= nanos || lease.enterNanos() > knownNanos) {
      return Optional.of(lease);
    }
    return lease.enterNanos() < nanos ? Optional.of(lease.until(nanos)) : Optional.empty();
  }
}
