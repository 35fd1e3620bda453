package dev.holdfast.testing.history;

import dev.holdfast.testing.history.Violation.Rule;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The rules that the tokens of one lock, of all processes together, must keep to. */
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
    tokensDiffer();
    tokensRiseInOrderOfEntry();
    tokensRiseFromGrantToLaterRequest();
  }

  private void tokensDiffer() {
    Map<Long, ObservedLease> byToken = new HashMap<>();
    for (ObservedLease lease : withToken) {
      @Nullable ObservedLease other = byToken.put(lease.token(), lease);
      if (other != null) {
        report(Rule.TOKEN_UNIQUE, "twice the same token", other, lease);
      }
      if (lease.token() < 1) {
        report(Rule.TOKEN_UNIQUE, "a token below 1", lease, lease);
      }
    }
  }

  /**
   * Two confirmed leases that do not overlap were granted in the order in which they were entered,
   * so their tokens rise in that order.
   */
  private void tokensRiseInOrderOfEntry() {
    Highest highest = new Highest();
    for (ObservedLease lease : ObservedLease.confirmedInOrder(withToken)) {
      highest.requireBelow(lease, "entered later with a lower token");
      highest.add(lease);
    }
  }

  /**
   * This one needs no confirmation: a lease that was asked for after another one had been got was
   * granted later, whether that one was still valid or not.
   */
  private void tokensRiseFromGrantToLaterRequest() {
    List<ObservedLease> byEnter =
        withToken.stream().sorted(Comparator.comparingLong(ObservedLease::enterNanos)).toList();
    List<ObservedLease> byRequest =
        withToken.stream().sorted(Comparator.comparingLong(ObservedLease::requestNanos)).toList();
    Highest highest = new Highest();
    int next = 0;
    for (ObservedLease lease : byRequest) {
      while (byEnter.get(next).enterNanos() < lease.requestNanos()) {
        highest.add(byEnter.get(next));
        next++;
      }
      highest.requireBelow(lease, "asked for later and has a lower token");
    }
  }

  /** The highest tokens so far. Readers are not ordered among themselves. */
  private final class Highest {
    private @Nullable ObservedLease ofAll;
    private @Nullable ObservedLease ofWriters;

    void add(ObservedLease lease) {
      if (ofAll == null || lease.token() > ofAll.token()) {
        ofAll = lease;
      }
      if (lease.exclusive() && (ofWriters == null || lease.token() > ofWriters.token())) {
        ofWriters = lease;
      }
    }

    void requireBelow(ObservedLease lease, String otherwise) {
      ObservedLease highest = lease.exclusive() ? ofAll : ofWriters;
      if (highest != null && lease.token() < highest.token()) {
        report(Rule.TOKEN_RISING, otherwise, highest, lease);
      }
    }
  }

  private void report(Rule rule, String what, ObservedLease first, ObservedLease second) {
    violations.accept(
        new Violation(rule, "lock %s: %s: %s and %s".formatted(lock, what, first, second)));
  }
}
