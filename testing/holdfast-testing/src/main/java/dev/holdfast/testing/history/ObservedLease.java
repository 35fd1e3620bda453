package dev.holdfast.testing.history;

import java.util.Comparator;
import java.util.List;

/**
 * A lease as its process observed it.
 *
 * <p>It was certainly valid from {@code acquiredNanos} to {@code lastValidNanos}, the time just
 * before its last successful validity check or release. Nothing is known about later times, because
 * the process may have been paused.
 *
 * @param lock the lock name
 * @param spec the kind of access
 * @param token the fencing token, or {@link HistoryLog#UNKNOWN_TOKEN}
 * @param requestNanos a time before it was requested
 * @param acquiredNanos a time after it was acquired
 * @param acquiredSource the log line of {@code acquiredNanos}
 * @param lastValidNanos the last time at which it was certainly valid
 * @param lastValidSource the log line of {@code lastValidNanos}
 * @param confirmed whether any check or release succeeded; if not, its validity is unknown
 */
record ObservedLease(
    String lock,
    RequestSpec spec,
    long token,
    long requestNanos,
    long acquiredNanos,
    String acquiredSource,
    long lastValidNanos,
    String lastValidSource,
    boolean confirmed) {

  static List<ObservedLease> confirmedInOrder(List<ObservedLease> leases) {
    return leases.stream()
        .filter(ObservedLease::confirmed)
        .sorted(Comparator.comparingLong(ObservedLease::acquiredNanos))
        .toList();
  }

  boolean exclusive() {
    return spec.primitive().exclusive();
  }

  boolean tokenKnown() {
    return token != HistoryLog.UNKNOWN_TOKEN;
  }

  /** Returns a copy whose known validity ends at the given time at the latest. */
  ObservedLease truncatedAt(long nanos) {
    return new ObservedLease(
        lock,
        spec,
        token,
        requestNanos,
        acquiredNanos,
        acquiredSource,
        Math.min(nanos, lastValidNanos),
        lastValidSource,
        confirmed);
  }

  /** Returns a copy that is not known to have been valid at any time. */
  ObservedLease asUnconfirmed() {
    return new ObservedLease(
        lock,
        spec,
        token,
        requestNanos,
        acquiredNanos,
        acquiredSource,
        lastValidNanos,
        lastValidSource,
        false);
  }

  @Override
  public String toString() {
    return "%s token %d (%s to %s)".formatted(spec, token, acquiredSource, lastValidSource);
  }
}
