package dev.holdfast.testing.history;

import dev.holdfast.testing.history.Violation.Rule;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Checks the fencing tokens of one lock across all processes. */
final class TokenRules {

  private final String lock;
  private final List<ObservedLease> withToken;
  private final Consumer<Violation> violations;

  TokenRules(String lock, List<ObservedLease> leases, Consumer<Violation> violations) {
    this.lock = lock;
    this.withToken = leases.stream().filter(ObservedLease::tokenKnown).toList();
    this.violations = violations;
  }

  void check() {
    checkUnique();
    checkIncreasingInAcquisitionOrder();
    checkIncreasingAfterEarlierGrants();
  }

  private void checkUnique() {
    Map<Long, ObservedLease> byToken = new HashMap<>();
    for (ObservedLease lease : withToken) {
      @Nullable ObservedLease other = byToken.put(lease.token(), lease);
      if (other != null) {
        report(Rule.TOKEN_UNIQUE, "duplicate token", other, lease);
      }
      if (lease.token() < 1) {
        report(Rule.TOKEN_UNIQUE, "a token below 1", lease, lease);
      }
    }
  }

  /**
   * A lease is confirmed if it was observed to be valid after its acquisition. Two confirmed leases
   * that do not overlap were granted in the order in which their acquire calls returned, so their
   * tokens must increase in that order.
   */
  private void checkIncreasingInAcquisitionOrder() {
    HighestTokens highest = new HighestTokens();
    for (ObservedLease lease : ObservedLease.confirmedInOrder(withToken)) {
      highest.requireHigherToken(lease, "entered later with a lower token");
      highest.add(lease);
    }
  }

  /**
   * If lease B was requested after lease A was acquired, then B was granted later and must have the
   * higher token. This holds even for unconfirmed leases, and whether or not A was still valid.
   */
  private void checkIncreasingAfterEarlierGrants() {
    List<ObservedLease> byAcquireTime =
        withToken.stream().sorted(Comparator.comparingLong(ObservedLease::acquiredNanos)).toList();
    List<ObservedLease> byRequestTime =
        withToken.stream().sorted(Comparator.comparingLong(ObservedLease::requestNanos)).toList();
    HighestTokens highest = new HighestTokens();
    int next = 0;
    for (ObservedLease lease : byRequestTime) {
      while (byAcquireTime.get(next).acquiredNanos() < lease.requestNanos()) {
        highest.add(byAcquireTime.get(next));
        next++;
      }
      highest.requireHigherToken(lease, "requested later but has a lower token");
    }
  }

  /**
   * The leases with the highest tokens so far. Read leases need no token order relative to each
   * other.
   */
  private final class HighestTokens {
    private @Nullable ObservedLease overall;
    private @Nullable ObservedLease exclusiveOnly;

    void add(ObservedLease lease) {
      if (overall == null || lease.token() > overall.token()) {
        overall = lease;
      }
      if (lease.exclusive() && (exclusiveOnly == null || lease.token() > exclusiveOnly.token())) {
        exclusiveOnly = lease;
      }
    }

    void requireHigherToken(ObservedLease lease, String message) {
      ObservedLease highest = lease.exclusive() ? overall : exclusiveOnly;
      if (highest != null && lease.token() < highest.token()) {
        report(Rule.TOKEN_INCREASING, message, highest, lease);
      }
    }
  }

  private void report(Rule rule, String description, ObservedLease first, ObservedLease second) {
    violations.accept(
        new Violation(rule, "lock %s: %s: %s and %s".formatted(lock, description, first, second)));
  }
}
