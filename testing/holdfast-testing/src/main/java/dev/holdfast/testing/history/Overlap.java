package dev.holdfast.testing.history;

import dev.holdfast.testing.history.Violation.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A lease that began while other leases of the same lock or semaphore were still valid. Also used
 * for the intervals in which their holders worked.
 *
 * @param stillValid the earlier leases that were still valid; not empty
 * @param later the lease that began
 */
record Overlap(List<ObservedLease> stillValid, ObservedLease later) {

  /**
   * Finds all overlaps, legal or not, among the intervals of one lock or semaphore. Ignores leases
   * that were never observed to be valid.
   */
  static List<Overlap> findAll(List<ObservedLease> intervals) {
    List<Overlap> found = new ArrayList<>();
    List<ObservedLease> stillValid = new ArrayList<>();
    for (ObservedLease later : ObservedLease.confirmedInOrder(intervals)) {
      stillValid.removeIf(other -> other.lastValidNanos() <= later.acquiredNanos());
      if (!stillValid.isEmpty()) {
        found.add(new Overlap(List.copyOf(stillValid), later));
      }
      stillValid.add(later);
    }
    return found;
  }

  /** The rule that forbids this overlap; empty for readers, and for permits within capacity. */
  Optional<Rule> conflict() {
    RequestSpec spec = later.spec();
    if (spec.primitive() == Primitive.SEMAPHORE) {
      int held =
          spec.permits() + stillValid.stream().mapToInt(other -> other.spec().permits()).sum();
      return held > spec.capacity() ? Optional.of(Rule.PERMITS) : Optional.empty();
    }
    boolean writer = stillValid.stream().anyMatch(ObservedLease::exclusive);
    if (writer && later.exclusive()) {
      return Optional.of(Rule.EXCLUSION);
    }
    return writer || later.exclusive() ? Optional.of(Rule.READ_WRITE) : Optional.empty();
  }

  @Override
  public String toString() {
    return "%s: %s overlaps %s".formatted(later.lock(), later, stillValid);
  }
}
