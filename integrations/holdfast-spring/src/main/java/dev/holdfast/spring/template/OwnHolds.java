package dev.holdfast.spring.template;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.held.CombinedLease;
import dev.holdfast.spring.held.ExplicitHolds;
import dev.holdfast.spring.held.FencedHolds;
import dev.holdfast.spring.held.HeldLocks;
import dev.holdfast.spring.held.HeldLocks.Grant;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.spring.held.KeptLocks;
import dev.holdfast.spring.held.LockNames;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.held.RecentLosses;
import dev.holdfast.store.support.ManagedLease;
import dev.holdfast.store.support.MemberNames;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Ends and queries the calling thread's holds of one {@code HoldfastLock}. It keeps {@link
 * ExplicitHolds} and {@link FencedHolds} in step. Confined to that thread.
 */
record OwnHolds(TemplateLock lock, LockNames names) {
  private static final Logger LOGGER = System.getLogger(OwnHolds.class.getName());

  void unlock() {
    LockLostException failedReentry = FencedHolds.failureOfCallersReentry(names, lock);
    if (failedReentry != null) {
      throw failedReentry;
    }
    endHold();
  }

  private void endHold() {
    if (!FencedHolds.isEndedByUnlock(names)) {
      endExplicitHold();
      return;
    }
    try {
      endExplicitHold();
    } catch (LockLostException failure) {
      // An exception could skip the unlock of the others, and leave the thread fenced for ever.
      if (!FencedHolds.hasOtherLocks(names)) {
        throw failure;
      }
    } finally {
      endFencedHold();
    }
  }

  private void endFencedHold() {
    try {
      FencedHolds.discardChangesIfLost(names);
    } finally {
      FencedHolds.remove(names);
    }
  }

  /** Ends the holds of code that has ended without its unlock. */
  void endAll() {
    for (LockNames member : names.members()) {
      while (ExplicitHolds.hasHolds(member)) {
        try {
          new OwnHolds(lock, member).endHold();
        } catch (RuntimeException failure) {
          LOGGER.log(Level.DEBUG, "A skipped unlock has failed", failure);
        }
      }
    }
  }

  private void endExplicitHold() {
    var grants = ExplicitHolds.require(names);
    try {
      // The lock may have been acquired before this transaction began.
      KeptLocks.handOver(grants, OpenTransactions.canKeepLocks(), /* failOnLoss= */ true);
      grants.values().forEach(it -> it.lease().requireRemaining(Duration.ZERO));
    } catch (LockLostException lost) {
      // The lease's own message is meant for work that has yet to start.
      LockId key = names.id(lost.lockName());
      Grant grant = grants.getOrDefault(key, grants.values().iterator().next());
      throw RecentLosses.failure(key, grant.lease(), lost.reason());
    } finally {
      ExplicitHolds.remove(names);
    }
  }

  boolean isHeld() {
    if (FencedHolds.failureOfCallersReentry(names, lock) != null) {
      return false;
    }
    boolean fenced = FencedHolds.isEndedByUnlock(names);
    ExplicitHolds.observeLosses(names);
    boolean held = ExplicitHolds.hasHolds(names);
    if (fenced && !held) {
      // The code now skips its unlock. Enclosing code has its own hold, and stays fenced.
      endFencedHold();
    }
    return held;
  }

  boolean isLocked() {
    // A lost fenced hold counts, because only the query that follows in such code may end it.
    boolean locked =
        FencedHolds.isEndedByUnlock(names)
            || (ExplicitHolds.hasHolds(names)
                && ExplicitHolds.leasesOf(names.ids()).stream().anyMatch(Lease::isHeld))
            || names.lock().isLocked();
    if (!locked) {
      // Code that tests isLocked() && isHeldByCurrentThread() now skips its unlock.
      ExplicitHolds.failIfExpiredWithChanges(names);
      ExplicitHolds.observeLosses(names);
    }
    return locked;
  }

  long count() {
    ExplicitHolds.observeLosses(names);
    return Math.max(ExplicitHolds.count(names), FencedHolds.count(names));
  }

  long remainTimeToLive() {
    // The store reports at most the session's TTL, so prefer the thread's own lease time.
    Duration remaining =
        ExplicitHolds.leasesOf(names.ids()).stream()
            .filter(Lease::isHeld)
            .flatMap(it ->
                it instanceof ManagedLease own ? own.leaseTimeLeft().stream() : Stream.empty())
            .max(Duration::compareTo)
            .orElseGet(() -> names.lock().remaining());
    return remaining.isZero() ? Locking.FREE : Math.max(1, remaining.toMillis());
  }

  boolean forceUnlock() {
    boolean ended = false;
    for (LockNames member : names.members()) {
      ended |= new OwnHolds(lock, member).forceUnlockSingle();
    }
    return ended;
  }

  private boolean forceUnlockSingle() {
    ExplicitHolds.observeLosses(names);
    boolean own = ExplicitHolds.hasHolds(names);
    while (ExplicitHolds.hasHolds(names)) {
      endHold();
    }
    FencedHolds.clear(names);
    // After its own release, revoke no successor, nor a lease that its transaction still needs.
    boolean done = own && (names.exclusive() || HeldLocks.find(names.ids().get(0), false) != null);
    return done || names.lock().forceUnlock() || own;
  }

  Optional<Lease> currentLease() {
    List<Lease> leases =
        ExplicitHolds.hasHolds(names)
            ? ExplicitHolds.leasesOf(names.ids())
            : FencedHolds.leasesOf(names);
    if (leases.size() < names.names().size()) {
      return Optional.empty();
    }
    List<Lease> views =
        leases.stream().map(it -> it instanceof ManagedLease own ? own.uncloseable() : it).toList();
    return Optional.of(CombinedLease.of(MemberNames.join(names.names()), views));
  }
}
