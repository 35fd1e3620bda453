package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.spring.fence.FencedLease;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.fence.HoldFence;
import dev.holdfast.spring.held.HeldLocks.Grant;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.spring.support.WebRequests;
import dev.holdfast.store.support.LeaseTimes;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts the holds that keep a thread fenced: one from {@code HoldfastLock.fenced()}, and every
 * reentry of it. {@link ExplicitHolds} has them too, but forgets a lost lock at the first chance.
 * Here each hold must be ended by its own code, or by the end of its web request, because the
 * thread could otherwise store what it has read under the lost lock.
 *
 * <p>As a scope, it keeps each lock until its fence has ended. Confined to the thread.
 */
public final class FencedHolds implements HeldLocks.Scope {
  private static final Logger LOGGER = System.getLogger(FencedHolds.class.getName());

  /** Bounds the memory of a thread that reenters without ever unlocking. */
  private static final int MAX_SITES = 64;

  private record Key(LockId id, boolean exclusive) {}

  /** The holds of one lock in one mode. */
  private static final class Entry {
    final Key key;
    final Lease lease;
    final FencedLease fence;
    final String place;
    final @Nullable Object request = WebRequests.current();
    long count = 1;

    /** Where the first holds were taken, oldest first. */
    final List<LockSite> sites = new ArrayList<>(1);

    @Nullable LockSite failedReentry;
    @Nullable HeldEntities entities;

    Entry(Key key, Lease lease, FencedLease fence, String place) {
      this.key = key;
      this.lease = lease;
      this.fence = fence;
      this.place = place;
    }
  }

  private final Map<Key, Entry> entries = new LinkedHashMap<>();

  // A fence can outlast its entry. These two have the locks with a fence, and how many each has.
  private final Map<LockId, Grant> grants = new HashMap<>();
  private final Map<LockId, Integer> fences = new HashMap<>();

  private final Map<LockId, PendingRelease> releases = new HashMap<>();

  private FencedHolds() {}

  private static @Nullable FencedHolds current() {
    return HeldLocks.innermost(FencedHolds.class);
  }

  private static Stream<Entry> allEntries() {
    FencedHolds holds = current();
    return holds == null ? Stream.empty() : holds.entries.values().stream();
  }

  @SuppressWarnings("MixedMutabilityReturnType") // Callers only read it.
  private static List<Entry> entriesOf(LockNames names) {
    FencedHolds holds = current();
    if (holds == null) {
      return List.of();
    }
    List<Entry> found = new ArrayList<>(1);
    for (LockId id : names.ids()) {
      Entry entry = holds.entries.get(new Key(id, names.exclusive()));
      if (entry != null) {
        found.add(entry);
      }
    }
    return found;
  }

  /**
   * Adds a hold of each of the call's locks, if the call is fenced or reenters a fenced hold. Then
   * runs the rest of the acquisition, and removes the holds again if that fails.
   */
  public static void add(
      LockedCall call, Object lock, Map<LockId, Grant> grants, Supplier<HeldEntities> rest) {
    FencedHolds holds = current();
    if (holds == null && call.method().fenced() == null) {
      var _ = rest.get();
      return;
    }
    if (holds == null) {
      holds = new FencedHolds();
      HeldLocks.enter(holds);
    }
    List<Entry> added = new ArrayList<>();
    try {
      for (Map.Entry<LockId, Grant> grant : grants.entrySet()) {
        holds.add(call, grant.getKey(), grant.getValue(), added);
      }
      HeldEntities entities = rest.get();
      added.stream().filter(it -> it.count == 1).forEach(it -> it.entities = entities);
      LockSite site = new LockSite(lock);
      added.stream().filter(it -> it.count <= MAX_SITES).forEach(it -> it.sites.add(site));
    } catch (RuntimeException | Error failure) {
      try {
        holds.decrement(added);
      } catch (RuntimeException second) {
        failure.addSuppressed(second);
      }
      throw failure;
    }
  }

  private void add(LockedCall call, LockId id, Grant grant, List<Entry> added) {
    Key key = new Key(id, call.method().exclusive());
    FencedMethod method = call.method().fenced();
    Entry reentered = entries.get(key);
    if (reentered != null) {
      reentered.count++;
      added.add(reentered);
    } else if (method != null) {
      var fence =
          new FencedLease(
              method, grant.lease(), id.client().store(), grant.exclusive(), call.waitFor());
      Entry entry = new Entry(key, grant.lease(), fence, call.method().methodName());
      entries.put(key, entry);
      grants.put(id, grant);
      fences.merge(id, 1, Integer::sum);
      added.add(entry);
      Object request = entry.request;
      if (request != null) {
        // Tasks on other threads may share the request. Their holds are not this thread's.
        WebRequests.atEnd(request, FencedHolds.class.getName(), () -> endRequest(request));
      }
      fence.begin();
    }
  }

  /** Whether an unlock of these locks would end a fenced hold. */
  public static boolean isEndedByUnlock(LockNames names) {
    int fenced = entriesOf(names).size();
    return fenced > 0 && (fenced == names.names().size() || ExplicitHolds.hasHolds(names));
  }

  /** Whether the thread has a fenced hold of any other lock. */
  public static boolean hasOtherLocks(LockNames names) {
    return allEntries().count() > entriesOf(names).size();
  }

  /** The holds that each of the locks has, lost or not. */
  public static long count(LockNames names) {
    List<Entry> found = entriesOf(names);
    return found.size() < names.names().size()
        ? 0
        : found.stream().mapToLong(it -> it.count).min().orElseThrow();
  }

  /** A lost lock's explicit hold may have ended earlier, while its code continued. */
  public static void discardChangesIfLost(LockNames names) {
    for (Entry entry : entriesOf(names)) {
      if (entry.entities != null && (!entry.lease.isHeld() || FencedMethod.hasReportedLoss())) {
        entry.entities.end();
      }
    }
  }

  /** Ends one hold of each of the locks that has any. */
  public static void remove(LockNames names) {
    FencedHolds holds = current();
    if (holds != null) {
      holds.decrement(entriesOf(names));
    }
  }

  private void decrement(List<Entry> ended) {
    for (Entry entry : ended) {
      if (--entry.count == 0) {
        entries.remove(entry.key);
        entry.fence.unlock(() -> onFenceEnded(entry.key.id));
      } else if (entry.sites.size() > entry.count) {
        entry.sites.remove(entry.sites.size() - 1);
      }
    }
    HoldFence.update();
  }

  private void onFenceEnded(LockId id) {
    if (fences.computeIfPresent(id, (it, count) -> count > 1 ? count - 1 : null) == null) {
      grants.remove(id);
      if (grants.isEmpty()) {
        HeldLocks.exit(this);
      }
      PendingRelease release = releases.remove(id);
      if (release != null) {
        release.releaseUnused(List.of(id));
      }
    }
  }

  /** The request's code has ended. A lock that is still valid stays held, but without its fence. */
  @SuppressWarnings("ReferenceEquality") // A request has no other identity.
  private static void endRequest(Object request) {
    List<Entry> abandoned = allEntries().filter(it -> it.request == request).toList();
    if (abandoned.isEmpty()) {
      return;
    }
    abandoned.forEach(it -> it.count = 1);
    ExplicitHolds.abandon(abandoned.stream().map(it -> it.key.id).toList());
    try {
      Objects.requireNonNull(current()).decrement(abandoned);
    } catch (RuntimeException failure) {
      // An exception would skip the request's other destruction callbacks.
      LOGGER.log(Level.WARNING, "A request has ended without unlocking a fenced lock", failure);
    }
  }

  /** Whether the lock has a fence, which then reports a loss at the commit. */
  static boolean isFenced(LockId id) {
    return !HeldLocks.holders(FencedHolds.class, id).isEmpty();
  }

  /** Also covers statements outside a transaction, which no listener sees. */
  static boolean mayHaveCommittedUnder(Lease lease) {
    return allEntries().anyMatch(it -> it.lease.equals(lease) && it.fence.mayHaveCommitted());
  }

  /** Throws if the lock's fenced hold is lost. With a new token, its work could commit. */
  static void checkReentry(LockId id) {
    FencedHolds holds = current();
    if (holds != null) {
      Stream.of(true, false)
          .map(exclusive -> holds.entries.get(new Key(id, exclusive)))
          .filter(Objects::nonNull)
          .forEach(FencedHolds::requireHeld);
    }
  }

  /** Throws if any fenced hold is lost, so that a thread that never unlocks adds no more. */
  public static void requireAllHeld() {
    allEntries().forEach(FencedHolds::requireHeld);
  }

  private static void requireHeld(Entry entry) {
    if (!entry.lease.isHeld()) {
      throw failure(entry);
    }
  }

  private static LockLostException failure(Entry entry) {
    LockId id = entry.key.id;
    LossReason reason = entry.lease.lossReason().orElse(LossReason.EXPIRED);
    String message =
        ("Lock '%s' %s since %s locked it%s. Thread %s commits nothing, and gets no new fencing"
                + " token, until that code unlocks%s")
            .formatted(
                id.name(),
                RecentLosses.describe(reason),
                entry.place,
                LeaseTimes.sentence(entry.lease, id.name()),
                Thread.currentThread().getName(),
                CommitsUnderLock.warning(entry.lease));
    return new LockLostException(message, id.name(), id.client().store(), reason);
  }

  /** Called if an acquisition of these locks has failed because of a loss. */
  public static void onFailedReentry(LockNames names, Object lock) {
    LockSite site = new LockSite(lock);
    entriesOf(names).forEach(it -> it.failedReentry = site);
  }

  /**
   * Code that locks inside its {@code try} block also runs its {@code finally} block after a failed
   * reentry. That must not end a hold of the code around it.
   *
   * @return the loss, if the caller belongs to a failed reentry; otherwise null
   */
  public static @Nullable LockLostException failureOfCallersReentry(LockNames names, Object lock) {
    for (Entry entry : entriesOf(names)) {
      LockSite failed = entry.failedReentry;
      if (failed != null) {
        LockSite caller = new LockSite(lock);
        return entry.sites.stream().allMatch(held -> caller.isCloserTo(failed, held))
            ? failure(allEntries().filter(it -> !it.lease.isHeld()).findFirst().orElse(entry))
            : null;
      }
    }
    return null;
  }

  /** Ends all holds of the locks. */
  public static void clear(LockNames names) {
    entriesOf(names).forEach(it -> it.count = 1);
    remove(names);
  }

  /** The leases of those of the locks that have a hold in this mode. */
  public static List<Lease> leasesOf(LockNames names) {
    return entriesOf(names).stream().map(it -> it.lease).toList();
  }

  @Override
  public Map<LockId, Grant> grants() {
    return grants;
  }

  @Override
  public void inherit(List<LockId> keys, PendingRelease release) {
    keys.forEach(key -> releases.put(key, release));
  }
}
