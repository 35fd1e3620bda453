package dev.holdfast.testing.history;

import java.util.Comparator;
import java.util.List;

/**
 * A lease as its process has seen it.
 *
 * <p>It was certainly valid from {@code enterNanos} to {@code lastValidNanos}: at the latter moment
 * it was still to be asked whether it is held, or to be released, and the answer was yes. What lies
 * behind that moment proves nothing, since the process may have been stopped there.
 *
 * @param lock name of the lock
 * @param spec what was acquired
 * @param token fencing token, or {@link HistoryLog#UNKNOWN_TOKEN}
 * @param requestNanos before it was asked for
 * @param enterNanos after it was got
 * @param enterSource the line that says so
 * @param lastValidNanos last moment at which it was certainly valid
 * @param lastValidSource the line that says so
 * @param confirmed whether there was such a moment; if not, nothing is known of the validity
 */
record ObservedLease(
    String lock,
    RequestSpec spec,
    long token,
    long requestNanos,
    long enterNanos,
    String enterSource,
    long lastValidNanos,
    String lastValidSource,
    boolean confirmed) {

  static List<ObservedLease> confirmedInOrder(List<ObservedLease> leases) {
    return leases.stream()
        .filter(ObservedLease::confirmed)
        .sorted(Comparator.comparingLong(ObservedLease::enterNanos))
        .toList();
  }

  boolean exclusive() {
    return spec.primitive().exclusive();
  }

  boolean tokenKnown() {
    return token != HistoryLog.UNKNOWN_TOKEN;
  }

  /** The same, of which nothing is known after a moment. */
  ObservedLease truncatedAt(long nanos) {
    return new ObservedLease(
        lock,
        spec,
        token,
        requestNanos,
        enterNanos,
        enterSource,
        Math.min(nanos, lastValidNanos),
        lastValidSource,
        confirmed);
  }

  /** The same, of which nobody knows whether it was ever valid. */
  ObservedLease asUnconfirmed() {
    return new ObservedLease(
        lock,
        spec,
        token,
        requestNanos,
        enterNanos,
        enterSource,
        lastValidNanos,
        lastValidSource,
        false);
  }

  @Override
  public String toString() {
    return "%s token %d (%s to %s)".formatted(spec, token, enterSource, lastValidSource);
  }
}
