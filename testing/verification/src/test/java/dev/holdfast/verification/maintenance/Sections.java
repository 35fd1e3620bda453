package dev.holdfast.verification.maintenance;

import dev.holdfast.Lease;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks the critical sections of a workload. It does not ask a lease whether it is still held, so
 * an overlap counts even if the first holder was notified. All state is guarded by this object.
 */
final class Sections {
  private static final int VIOLATIONS_MAX = 20;

  private final Map<String, Map<Lease, Boolean>> inside = new HashMap<>();
  private final Map<String, Long> highestTokens = new HashMap<>();
  private final List<String> violations = new ArrayList<>();
  private boolean checking = true;
  private int checked;

  synchronized void enter(Lease lease, boolean exclusive) {
    String name = lease.name();
    Map<Lease, Boolean> holders = inside.computeIfAbsent(name, _ -> new IdentityHashMap<>());
    if (holders.containsValue(true) || (exclusive && !holders.isEmpty())) {
      report(lease + " overlaps " + holders.keySet());
    }
    holders.put(lease, exclusive);
    long highest = highestTokens.getOrDefault(name, 0L);
    if (exclusive && lease.fencingToken() <= highest) {
      report("%s has token %d after %d".formatted(name, lease.fencingToken(), highest));
    }
    highestTokens.put(name, Math.max(highest, lease.fencingToken()));
    checked += checking ? 1 : 0;
  }

  synchronized void leave(Lease lease) {
    inside.get(lease.name()).remove(lease);
    lease.lossReason().ifPresent(reason -> report(lease.name() + " was lost: " + reason));
  }

  synchronized void report(String violation) {
    if (checking && violations.size() < VIOLATIONS_MAX) {
      violations.add(violation);
    }
  }

  /** Holders and tokens are still recorded while checks are off. */
  synchronized void setChecking(boolean checking) {
    this.checking = checking;
  }

  synchronized List<String> violations() {
    return List.copyOf(violations);
  }

  synchronized int checked() {
    return checked;
  }
}
