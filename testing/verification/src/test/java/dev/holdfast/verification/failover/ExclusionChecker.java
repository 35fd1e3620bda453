package dev.holdfast.verification.failover;

import dev.holdfast.Lease;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks the grants that clients report for one lock: at most one holder at a time, with increasing
 * tokens. Thread-safe.
 */
final class ExclusionChecker {

  private final String name;
  private final List<String> violations = new ArrayList<>();
  private @Nullable Lease last;
  private long highestToken;
  private int grants;

  ExclusionChecker(String name) {
    this.name = name;
  }

  /** Records a grant. A lease that is already lost is ignored. */
  synchronized void recordGrant(Lease lease) {
    Lease previous = last;
    if (!lease.isHeld()) {
      return;
    }
    if (previous != null && previous.isHeld()) {
      violations.add(
          "%s is held by %d and by %d"
              .formatted(name, previous.fencingToken(), lease.fencingToken()));
    }
    if (lease.fencingToken() <= highestToken) {
      violations.add(
          "%s has token %d after %d".formatted(name, lease.fencingToken(), highestToken));
    }
    highestToken = Math.max(highestToken, lease.fencingToken());
    last = lease;
    grants++;
  }

  synchronized List<String> violations() {
    return List.copyOf(violations);
  }

  synchronized int grants() {
    return grants;
  }
}
