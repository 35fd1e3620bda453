package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.NotHeldException;
import dev.holdfast.spring.held.HeldLocks.Grant;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.spring.support.ThreadTransaction;
import dev.holdfast.store.support.ManagedLease;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The holds that one thread has taken through {@code HoldfastLock}. Unlike a call, a hold may end
 * in any order, or never: code may let its lease time run out, or skip the unlock after a loss. So
 * a lost hold is ended here, before it can outlive its request in a thread pool. Confined to the
 * thread.
 */
public final class ExplicitHolds implements HeldLocks.Scope {

  private static final Logger LOGGER = System.getLogger(ExplicitHolds.class.getName());

  /** A thread with more groups of holds than this evicts lost ones. */
  private static final int EVICTION_THRESHOLD = 64;

  /** The holds from equal {@code lock} calls. They end together if one of their locks is lost. */
  private static final class Group {
    final List<LockId> keys;
    final boolean exclusive;

    /** By lock, because the members of a multi-lock can be unlocked one by one. Never zero. */
    final Map<LockId, Long> counts = new LinkedHashMap<>();

    Group(List<LockId> keys, boolean exclusive) {
      this.keys = keys;
      this.exclusive = exclusive;
    }
  }

  /** A lock that has holds, and what must happen after the last. */
  private static final class Entry {
    final List<Group> groups = new ArrayList<>(1);
    @Nullable Refresh refresh;
    @Nullable PendingRelease release;

    /** Whether the code that has locked is known to have ended, so that it cannot store more. */
    boolean abandoned;
  }

  /** Keeps the refresh and the watch of entities in force while one of its locks has a hold. */
  private static final class Refresh {
    final HeldEntities entities;
    int locks;

    Refresh(HeldEntities entities) {
      this.entities = entities;
    }
  }

  // These two have the same keys.
  private final Map<LockId, Grant> grants = new HashMap<>();
  private final Map<LockId, Entry> entries = new HashMap<>();

  private final Set<Group> evictionOrder = new LinkedHashSet<>();
  private final RecentLosses losses = new RecentLosses();

  private ExplicitHolds() {}

  private static @Nullable ExplicitHolds current() {
    return HeldLocks.innermost(ExplicitHolds.class);
  }

  /**
   * Adds a hold of each of the call's locks.
   *
   * @param entities ended when the locks that had no hold before have none again
   */
  public static void add(LockedCall call, Map<LockId, Grant> grants, HeldEntities entities) {
    ExplicitHolds holds = current();
    if (holds == null) {
      holds = new ExplicitHolds();
      HeldLocks.enter(holds);
    }
    holds.add(call.ids(), call.method().exclusive(), grants, new Refresh(entities));
    holds.evictLost();
  }

  private void add(List<LockId> keys, boolean exclusive, Map<LockId, Grant> held, Refresh refresh) {
    Group group = find(keys.get(0), keys, exclusive);
    if (group == null || !group.keys.equals(keys)) {
      group = new Group(keys, exclusive);
      evictionOrder.add(group);
    }
    grants.putAll(held);
    for (LockId key : keys) {
      losses.markObserved(key);
      Entry entry = entries.computeIfAbsent(key, it -> new Entry());
      if (entry.refresh == null) {
        entry.refresh = refresh;
        refresh.locks++;
      }
      if (group.counts.merge(key, 1L, Long::sum) == 1) {
        entry.groups.add(group);
      }
    }
  }

  /** A lock's group in this mode: that of the same locks if there is one, and else the newest. */
  private @Nullable Group find(LockId key, List<LockId> keys, boolean exclusive) {
    Entry entry = entries.get(key);
    Group found = null;
    for (Group group : entry == null ? List.<Group>of() : entry.groups) {
      if (group.exclusive == exclusive && (found == null || !found.keys.equals(keys))) {
        found = group;
      }
    }
    return found;
  }

  /** The group that an unlock would use for each of the locks that has a hold. */
  private Map<LockId, Group> groupsOf(LockNames names) {
    List<LockId> keys = names.ids();
    Map<LockId, Group> groups = new LinkedHashMap<>();
    for (LockId key : keys) {
      Group group = find(key, keys, names.exclusive());
      if (group != null) {
        groups.put(key, group);
      }
    }
    return groups;
  }

  /**
   * Returns the grants that {@link #remove} would give up.
   *
   * @throws IllegalMonitorStateException unless each of the locks has a hold in its mode
   */
  public static Map<LockId, Grant> require(LockNames names) {
    ExplicitHolds holds = Objects.requireNonNullElseGet(current(), ExplicitHolds::new);
    Map<LockId, Group> groups = holds.groupsOf(names);
    Map<LockId, Grant> found = new LinkedHashMap<>();
    for (LockId key : names.ids()) {
      if (!groups.containsKey(key)) {
        throw holds.failureOfUnlock(names, key);
      }
      found.put(key, holds.grant(key));
    }
    return found;
  }

  private IllegalMonitorStateException failureOfUnlock(LockNames names, LockId missing) {
    LockLostException lost = losses.failureOfUnlock(missing);
    if (lost != null) {
      losses.forget(names.ids());
      exitIfEmpty();
      return lost;
    }
    for (Lease fenced : FencedHolds.leasesOf(names)) {
      if (!fenced.isHeld()) {
        LossReason reason = fenced.lossReason().orElse(LossReason.EXPIRED);
        return RecentLosses.failure(names.id(fenced.name()), fenced, reason);
      }
    }
    String message =
        ("Unlock of '%s': thread %s has not locked it%s through getLock, or has already unlocked"
                + " it. Call unlock() only after lock() or a successful tryLock(), on the same thread")
            .formatted(
                missing.name(),
                Thread.currentThread().getName(),
                names.exclusive() ? "" : " for reading");
    return new NotHeldException(message, missing.name(), missing.client().store());
  }

  /** Ends one hold of each of the locks, and releases those that nothing else holds. */
  public static void remove(LockNames names) {
    ExplicitHolds holds = Objects.requireNonNull(current());
    holds.groupsOf(names).forEach(holds::decrement);
    holds.finish(names.ids());
  }

  private void decrement(LockId key, Group group) {
    if (group.counts.computeIfPresent(key, (it, count) -> count > 1 ? count - 1 : null) == null) {
      entry(key).groups.remove(group);
    }
    if (group.counts.isEmpty()) {
      evictionOrder.remove(group);
    }
  }

  /** Forgets those of the locks that have no hold left, and resumes their releases. */
  private void finish(List<LockId> keys) {
    List<Runnable> steps = new ArrayList<>();
    Map<PendingRelease, List<LockId>> releases = new LinkedHashMap<>();
    for (LockId key : keys) {
      Entry entry = entry(key);
      if (entry.groups.isEmpty()) {
        entries.remove(key);
        grants.remove(key);
        if (entry.refresh != null && --entry.refresh.locks == 0) {
          steps.add(entry.refresh.entities::end);
        }
        if (entry.release != null) {
          releases.computeIfAbsent(entry.release, it -> new ArrayList<>()).add(key);
        }
      }
    }
    exitIfEmpty();
    KeptLeases.afterUse(keys);
    releases.forEach((release, free) -> steps.add(() -> release.releaseUnused(free)));
    PendingRelease.runAll(steps);
  }

  private void exitIfEmpty() {
    if (entries.isEmpty() && losses.isEmpty()) {
      HeldLocks.exit(this);
    }
  }

  /** Whether each of the locks has a hold in its mode. Their leases may be lost. */
  public static boolean hasHolds(LockNames names) {
    ExplicitHolds holds = current();
    return holds != null && holds.groupsOf(names).size() == names.names().size();
  }

  /** The holds that each of the locks has in its mode. */
  public static long count(LockNames names) {
    ExplicitHolds holds = current();
    if (holds == null || !hasHolds(names)) {
      return 0;
    }
    return names.ids().stream()
        .mapToLong(key ->
            holds.entry(key).groups.stream()
                .filter(group -> group.exclusive == names.exclusive())
                .mapToLong(group -> group.counts.getOrDefault(key, 0L))
                .sum())
        .min()
        .orElseThrow();
  }

  /** Lets later tasks of the thread lock again when these locks are lost, now or later. */
  static void abandon(List<LockId> keys) {
    ExplicitHolds holds = current();
    if (holds != null) {
      keys.forEach(holds.losses::markObserved);
      keys.stream()
          .filter(holds.entries::containsKey)
          .forEach(it -> holds.entry(it).abandoned = true);
    }
  }

  /** The leases of those of the locks that have a hold in any mode. */
  public static List<Lease> leasesOf(List<LockId> keys) {
    ExplicitHolds holds = current();
    return holds == null
        ? List.of()
        : keys.stream().filter(holds.grants::containsKey).map(holds::lease).toList();
  }

  /** Ends the holds of the lost locks. The thread may then skip its unlock. */
  public static void observeLosses(LockNames names) {
    ExplicitHolds holds = current();
    if (holds != null) {
      for (LockId key : names.ids()) {
        if (holds.isLost(key)) {
          holds.endLostOnUse(key);
        }
        holds.losses.markObserved(key);
      }
    }
  }

  /**
   * Ends an expired hold and throws, if that discards a change. Code that only asks about its
   * cooldown would otherwise go on to save an entity that has lost its change.
   */
  public static void failIfExpiredWithChanges(LockNames names) {
    ExplicitHolds holds = current();
    for (LockId key : names.ids()) {
      if (holds != null && holds.isLost(key)) {
        Lease lease = holds.lease(key);
        if (hasLeaseTimeEnded(lease) && holds.hasChanges(key)) {
          throw RecentLosses.failure(key, lease, holds.endLostOnUse(key));
        }
      }
    }
  }

  /**
   * Ends the holds of a lost lock, so that the caller acquires it again instead of reentering it.
   *
   * @throws LockLostException once, unless the lease time has run out and no change is discarded. A
   *     fenced call gets it until the loss is observed: with a new token, it could store what was
   *     read before the loss
   */
  public static void checkReentry(LockId key, boolean fenced) {
    FencedHolds.checkReentry(key);
    ExplicitHolds holds = current();
    if (holds == null) {
      return;
    }
    if (holds.isLost(key)) {
      Lease lease = holds.lease(key);
      boolean expected =
          (hasLeaseTimeEnded(lease) || holds.entry(key).abandoned) && !holds.hasChanges(key);
      if (expected) {
        holds.stopWatching(key);
      }
      LossReason reason = holds.endLostOnUse(key);
      if (!expected && !fenced) {
        throw RecentLosses.failure(key, lease, reason);
      }
    }
    if (fenced && !holds.grants.containsKey(key)) {
      holds.losses.checkFencedCall(key);
    }
  }

  /** Whether the lease has ended as its holder had to expect. */
  public static boolean hasLeaseTimeEnded(Lease lease) {
    return lease instanceof ManagedLease managed && managed.hasLeaseTimeEnded();
  }

  /** Whether the end of the lock's holds would discard changes of entities. */
  private boolean hasChanges(LockId key) {
    Refresh refresh = entry(key).refresh;
    return refresh != null && refresh.entities.hasChanges();
  }

  /** For an end that the code does not notice, and which therefore must not clear its context. */
  private void stopWatching(LockId key) {
    Refresh refresh = entry(key).refresh;
    if (refresh != null && !FencedHolds.isFenced(key)) {
      refresh.entities.stopWatching();
    }
  }

  private boolean isLost(LockId key) {
    return grants.containsKey(key) && !lease(key).isHeld();
  }

  /**
   * Also prevents the commit, as the unlock would have. A lease time that has run out does not: it
   * may be that of an earlier task, which never meant to unlock.
   */
  private LossReason endLostOnUse(LockId key) {
    if (ThreadTransaction.isOpen()
        && !hasLeaseTimeEnded(lease(key))
        && !entry(key).abandoned
        && !FencedHolds.isFenced(key)) {
      KeptLocks.ofCurrentTransaction().requireAtCommit(lease(key));
    }
    return endLost(key);
  }

  private LossReason endLost(LockId lostKey) {
    LossReason reason = lease(lostKey).lossReason().orElse(LossReason.EXPIRED);
    Set<LockId> affected = new LinkedHashSet<>();
    for (Group group : List.copyOf(entry(lostKey).groups)) {
      group.counts.keySet().forEach(key -> entry(key).groups.remove(group));
      affected.addAll(group.counts.keySet());
      evictionOrder.remove(group);
    }
    losses.add(affected, lostKey, lease(lostKey), reason);
    affected.stream().filter(key -> entry(key).abandoned).forEach(losses::markObserved);
    try {
      finish(List.copyOf(affected));
    } catch (RuntimeException failure) {
      LOGGER.log(Level.DEBUG, "A release after a loss has failed", failure);
    }
    return reason;
  }

  /** Checks two groups for each new one, so that lost holds cannot accumulate. */
  private void evictLost() {
    for (int i = 0; i < 2 && evictionOrder.size() > EVICTION_THRESHOLD; i++) {
      Group oldest = evictionOrder.iterator().next();
      evictionOrder.remove(oldest);
      evictionOrder.add(oldest);
      oldest.counts.keySet().stream()
          .filter(key -> lease(key).lossReason().isPresent() && !hasChanges(key))
          .findFirst()
          .ifPresent(key -> {
            stopWatching(key);
            endLost(key);
          });
    }
  }

  /**
   * Releases a lease now, or, if one of its locks has a hold, each lock when the thread no longer
   * holds it.
   *
   * @param releaseAll releases the lease, with its remaining locks
   * @param releaseMember releases one lock of a multi-lock before the others
   */
  public static void releaseWhenUnlocked(
      List<LockId> keys, Lease lease, Runnable releaseAll, Consumer<Lease> releaseMember) {
    ExplicitHolds holds = current();
    if (holds != null && holds.holdsAny(keys)) {
      new PendingRelease(keys, lease, releaseAll, releaseMember).releaseUnused(keys);
    } else {
      releaseAll.run();
    }
  }

  @Override
  public void inherit(List<LockId> keys, PendingRelease release) {
    keys.forEach(key -> entry(key).release = release);
  }

  @Override
  public Map<LockId, Grant> grants() {
    return grants;
  }

  private Grant grant(LockId key) {
    return Objects.requireNonNull(grants.get(key));
  }

  private Lease lease(LockId key) {
    return grant(key).lease();
  }

  private Entry entry(LockId key) {
    return Objects.requireNonNull(entries.get(key));
  }
}
