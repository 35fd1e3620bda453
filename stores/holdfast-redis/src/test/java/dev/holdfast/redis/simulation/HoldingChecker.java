package dev.holdfast.redis.simulation;

import dev.holdfast.LossReason;
import dev.holdfast.redis.simulation.RedisSimulation.Client;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Observes the leases of all clients, and records the first violation of each rule. */
final class HoldingChecker {

  /** What a run may be expected to keep. */
  enum Rule {
    /** No two conflicting leases of a lock are valid at once. */
    EXCLUSION,
    /** The valid permits of the semaphore do not exceed its permit count. */
    CAPACITY,
    /** Both also hold for a lost lease, until the time that {@code remaining()} last promised. */
    REMAINING_TIME,
    /** A token is greater than those of all earlier conflicting leases. */
    TOKENS_RISE,
    /** No lease is reclaimed after its lock was granted to someone else. */
    NO_RECLAIM_AFTER_RIVAL,
    /** A lease of a lock ends only by its release or its lease time. */
    LOCKS_KEPT,
    /** The same for permits. */
    PERMITS_KEPT
  }

  static final int PERMIT_COUNT = 4;

  final Map<Rule, String> violations = new EnumMap<>(Rule.class);

  /** The modes of the reclaimed leases, and whether they had a lease time. */
  final Set<String> reclaimed = new TreeSet<>();

  private final RedisSimulation sim;
  private final List<Holding> holdings = new ArrayList<>();
  private final Map<Holding, List<Holding>> rivals = new HashMap<>();
  private final Map<Holding, Long> promisedUntilNanos = new HashMap<>();
  private final Map<String, Long> highestTokens = new HashMap<>();
  private final Map<String, Long> highestExclusiveTokens = new HashMap<>();

  HoldingChecker(RedisSimulation sim) {
    this.sim = sim;
  }

  void onAcquired(Holding holding) {
    sim.log("acquired: " + holding);
    for (Holding other : holdings) {
      if (other.excludes(holding)) {
        // The grant of a crashed process can arrive after that of its successor.
        boolean late = holding.process().number < other.process().number;
        rivals
            .computeIfAbsent(late ? holding : other, _ -> new ArrayList<>())
            .add(late ? other : holding);
      }
    }
    holdings.add(holding);
    if (holding.isHeld() && !holding.isPermits()) {
      checkToken(holding);
    }
  }

  private void checkToken(Holding holding) {
    long token = holding.lease().token();
    Map<String, Long> conflicting = holding.isExclusive() ? highestTokens : highestExclusiveTokens;
    long before = conflicting.getOrDefault(holding.name(), 0L);
    if (token <= before) {
      report(Rule.TOKENS_RISE, holding + " after token " + before);
    }
    highestTokens.merge(holding.name(), token, Math::max);
    if (holding.isExclusive()) {
      highestExclusiveTokens.merge(holding.name(), token, Math::max);
    }
  }

  void onReleasing(Holding holding) {
    sim.log("releasing: " + holding);
    LossReason reason = holding.lease().lossReason();
    if (reason != null && !(reason == LossReason.EXPIRED && holding.lease().hasLeaseTime())) {
      report(
          holding.isPermits() ? Rule.PERMITS_KEPT : Rule.LOCKS_KEPT,
          holding + " was lost: " + reason);
    }
    holdings.remove(holding);
  }

  void onReclaimed(Client client, String name) {
    sim.log(client.name() + " has reclaimed " + name);
    for (Holding holding : holdings) {
      if (holding.client().equals(client) && holding.name().equals(name) && holding.isHeld()) {
        reclaimed.add(holding.mode());
        if (holding.lease().hasLeaseTime()) {
          reclaimed.add("lease time");
        }
        for (Holding rival : rivals.getOrDefault(holding, List.of())) {
          // A documented exception: a client cannot know the grants of a process that it never saw.
          if (client.routes().get(0).serversReached.contains(rival.process())) {
            report(Rule.NO_RECLAIM_AFTER_RIVAL, holding + " after " + rival);
          }
        }
      }
    }
  }

  /** Call after every event. */
  void checkValidLeases() {
    long nowNanos = sim.time.elapsedNanos();
    List<Holding> valid = validHoldings();
    checkConflicts(valid, Rule.EXCLUSION, Rule.CAPACITY);
    for (Holding holding : valid) {
      // The time counts on the client's clock, which may run up to 1% fast.
      promisedUntilNanos.put(holding, nowNanos + holding.remaining().get().toNanos() * 99 / 100);
    }
    List<Holding> promised =
        holdings.stream()
            .filter(holding -> promisedUntilNanos.getOrDefault(holding, 0L) > nowNanos)
            .toList();
    checkConflicts(promised, Rule.REMAINING_TIME, Rule.REMAINING_TIME);
  }

  private void checkConflicts(List<Holding> concurrent, Rule ofLocks, Rule ofPermits) {
    List<Holding> permits = concurrent.stream().filter(Holding::isPermits).toList();
    if (permits.stream().mapToInt(holding -> holding.lease().units()).sum() > PERMIT_COUNT) {
      report(ofPermits, permits.toString());
    }
    for (Holding holding : concurrent) {
      for (Holding other : concurrent) {
        if (holding.excludes(other)) {
          report(ofLocks, holding + " and " + other);
        }
      }
    }
  }

  List<Holding> validHoldings() {
    return holdings.stream().filter(Holding::isHeld).toList();
  }

  boolean hasHoldings() {
    return !holdings.isEmpty();
  }

  private void report(Rule rule, String detail) {
    if (violations.putIfAbsent(rule, detail) == null) {
      sim.log("violation of " + rule + ": " + detail);
    }
  }
}
