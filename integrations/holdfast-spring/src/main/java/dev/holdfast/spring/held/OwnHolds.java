package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.NotHeldException;
import dev.holdfast.spring.support.ThreadTransaction;
import dev.holdfast.store.support.CombinedLease;
import dev.holdfast.store.support.ManagedLease;
import dev.holdfast.store.support.MemberNames;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds, ends and queries the calling thread's holds of one {@code HoldfastLock}. Unlike calls,
 * holds may end in any order, or {@linkplain LostHolds never}. Confined to that thread.
 */
public final class OwnHolds implements Holds {
  private static final Logger LOGGER = System.getLogger(OwnHolds.class.getName());

  /** The task of an asynchronous request may still be running when that request times out. */
  private static final Duration GRACE_AFTER_REQUEST = Duration.ofSeconds(30);

  private final Object lockObject;
  private final LockNames names;
  private final ThreadLocks table = ThreadLocks.current();
  private final LostHolds lost = new LostHolds(table);

  /** The object is the one that the application calls. */
  public OwnHolds(Object lockObject, LockNames names) {
    this.lockObject = lockObject;
    this.names = names;
    Task.beforeUse(() -> names.names().stream().map(names::id).anyMatch(this::isFencedOrLost));
  }

  private boolean isFencedOrLost(LockId id) {
    HeldLock lock = table.locks.get(id);
    return lock == null ? table.losses.contains(id) : lock.fence != null;
  }

  /** Those of the locks that have a hold in this mode. Their leases may be lost. */
  private List<HeldLock> held() {
    List<HeldLock> held = new ArrayList<>(names.names().size());
    for (String name : names.names()) {
      HeldLock lock = table.locks.get(names.id(name));
      if (lock != null && lock.holdCount(names.exclusive()) > 0) {
        held.add(lock);
      }
    }
    return held;
  }

  private boolean isComplete(List<HeldLock> held) {
    return held.size() == names.names().size();
  }

  /** Throws if the thread has lost a fenced lock, and must not take another one. */
  public static void beforeFencedLock() {
    Task.beforeUse(() -> true);
    new LostHolds(ThreadLocks.current()).beforeFencedLock();
  }

  /**
   * Adds a hold of each of the call's locks.
   *
   * @param release that of the lease which the call has acquired, if any
   * @param mayDecline whether to return false, instead of throwing, if that lease is unusable
   */
  public boolean add(LockedCall call, @Nullable CallRelease release, boolean mayDecline) {
    Lease acquired = release == null ? null : release.lease();
    boolean mayBeCooldown = call.waitFor().isZero() && call.options().lease().isPresent();
    LockScope scope = new LockScope(call, acquired, release, mayBeCooldown);
    try (scope) {
      for (Lease reentered : call.reentered().values()) {
        if (reentered instanceof ManagedLease managed) {
          call.options().lease().ifPresent(managed::extend);
        }
      }
      call.reentered().values().forEach(CommitsUnderLock::requireHeld);
      boolean renewed = call.options().lease().isEmpty();
      scope.hold(
          names, lockObject, acquired != null && renewed ? afterSkippedUnlock(acquired) : () -> {});
    } catch (RuntimeException failure) {
      if (!mayDecline || !scope.unusable) {
        throw failure;
      }
      LOGGER.log(Level.WARNING, "tryLock returns false: {0}", failure.getMessage());
      return false;
    }
    new LostHolds(scope.table).evict();
    return true;
  }

  /** An unlock that throws can skip the next one. A lock without a lease time would then leak. */
  private Runnable afterSkippedUnlock(Lease acquired) {
    Thread holder = Thread.currentThread();
    return () -> {
      if (!Thread.currentThread().equals(holder)) {
        var _ = acquired.closeAfter(GRACE_AFTER_REQUEST);
        return;
      }
      for (LockNames member : names.members()) {
        OwnHolds holds = new OwnHolds(lockObject, member);
        while (!holds.held().isEmpty()) {
          LostHolds.quietly(() -> holds.endHold(holds.held()));
        }
      }
    };
  }

  /** Whether a hold's lease time has just run out, so that another attempt acquires the lock. */
  public boolean hasExpired() {
    return names.names().stream()
        .map(name -> table.locks.get(names.id(name)))
        .anyMatch(it ->
            it != null && it.hasLostPlainHolds() && CommitsUnderLock.hasLeaseTimeEnded(it.lease));
  }

  /** Called if an acquisition has failed because of a loss. */
  public void onFailedReentry() {
    held().stream().filter(HeldLock::hasFencedHold).forEach(it -> it.failedLock = lockObject);
    if (table.fence != null) {
      table.fence.markFailed();
    }
  }

  @Override
  public void unlock() {
    List<HeldLock> held = held();
    if (!isComplete(held)) {
      throw failureOfUnlock(held);
    }
    if (held.stream().anyMatch(it -> it.ignoresUnlock(lockObject))) {
      return;
    }
    boolean quiet = mustNotThrow(held);
    try {
      endHold(held);
    } catch (RuntimeException failure) {
      if (!quiet) {
        throw failure;
      }
      LOGGER.log(Level.DEBUG, "The unlock of a fenced lock has failed", failure);
    }
  }

  private IllegalMonitorStateException failureOfUnlock(List<HeldLock> held) {
    List<String> missing = new ArrayList<>(names.names());
    missing.removeAll(held.stream().map(it -> it.id.name()).collect(Collectors.toSet()));
    LockLostException loss = table.losses.failureOfUnlock(names.id(missing.get(0)));
    if (loss != null) {
      names.names().forEach(name -> table.losses.forget(names.id(name)));
      table.bind();
      return loss;
    }
    String message =
        ("Unlock of '%s': thread %s has not locked it%s through getLock, or has already unlocked"
                + " it. Call unlock() only after lock() or a successful tryLock(), on the same thread")
            .formatted(
                missing.get(0),
                Thread.currentThread().getName(),
                names.exclusive() ? "" : " for reading");
    return new NotHeldException(message, missing.get(0), names.client().store());
  }

  private void endHold(List<HeldLock> held) {
    try {
      // The lock may have been acquired before this transaction began.
      if (table.canKeep()) {
        LockedTransaction transaction = LockedTransaction.of(table);
        held.forEach(it -> transaction.keep(it, /* required= */ true));
      }
      for (HeldLock lock : held) {
        if (!lock.lease.isHeld()) {
          throw RecentLosses.failureOfUnlock(lock);
        }
      }
    } finally {
      remove(held);
    }
  }

  /**
   * Whether an exception from a {@code finally} block would replace the one that a fence has
   * thrown, or skip the unlock of another fenced lock. The release then logs the loss.
   */
  private boolean mustNotThrow(List<HeldLock> held) {
    if (!held.stream().anyMatch(it -> it.fence != null && !it.lease.isHeld())) {
      return held.stream().anyMatch(it -> it.fence != null && it.fence.rejection() != null);
    }
    Set<HeldLock> own = Set.copyOf(held);
    return table.fence().hasFailed()
        || table.heldByTasks.stream()
            .anyMatch(it ->
                it.fence != null && (!own.contains(it) || it.holdCount(!names.exclusive()) > 0));
  }

  private void remove(List<HeldLock> held) {
    for (HeldLock lock : held) {
      lock.removeHold(names);
      if (lock.fence != null && ThreadTransaction.isActive()) {
        LockedTransaction.keepIfBegunUnder(table, lock);
      }
    }
    lost.afterUnlock(held);
  }

  private void removeLost(List<HeldLock> held) {
    held.stream()
        .filter(it -> !it.lease.isHeld())
        .forEach(it -> table.losses.add(it, it, /* observed= */ true));
    try {
      remove(held);
    } catch (LockLostException expected) {
      // The release of an unfenced outer hold reports the loss.
    }
  }

  /** A false result counts as the unlock of a fenced hold, which the code now skips. */
  @Override
  public boolean isHeld() {
    List<HeldLock> held = held();
    if (held.stream().allMatch(it -> it.taskHolds == it.inheritedHolds)) {
      Task.onPoll(names);
    }
    if (held.stream().anyMatch(it -> it.ignoresUnlock(lockObject))) {
      return false;
    }
    if (isComplete(held)
        && held.stream().anyMatch(it -> it.hasFencedHold() && !it.lease.isHeld())) {
      removeLost(held);
      lost.observe(names);
      return false;
    }
    lost.observe(names);
    List<HeldLock> valid = held();
    valid.forEach(table.holdGuards::adopt);
    return isComplete(valid);
  }

  @Override
  public boolean isLocked() {
    List<HeldLock> held = held();
    // A lost fenced hold counts, because only the query that follows in such code may end it.
    if ((isComplete(held) && held.stream().anyMatch(it -> it.hasFencedHold() || it.lease.isHeld()))
        || names.lock().isLocked()) {
      return true;
    }
    // Code that tests isLocked() && isHeldByCurrentThread() now skips its unlock. If it only asks
    // about its cooldown, it would go on to save an entity that has lost its change.
    for (HeldLock lock : held) {
      if (lock.hasLostPlainHolds()
          && CommitsUnderLock.hasLeaseTimeEnded(lock.lease)
          && lock.hasChanges()) {
        lost.endOnUse(lock);
        throw RecentLosses.failureOfUnlock(lock);
      }
    }
    lost.observe(names);
    return false;
  }

  @Override
  public long count() {
    lost.observe(names);
    List<HeldLock> held = held();
    return isComplete(held)
        ? held.stream().mapToLong(it -> it.holdCount(names.exclusive())).min().orElseThrow()
        : 0;
  }

  /** The store reports at most the session's TTL, so this prefers the thread's own lease time. */
  @Override
  public long remainTimeToLive() {
    Duration left =
        names.names().stream()
            .map(name -> table.locks.get(names.id(name)))
            .filter(it -> it != null && !it.holds.isEmpty() && it.lease.isHeld())
            .flatMap(it ->
                it.lease instanceof ManagedLease own
                    ? own.leaseTimeLeft().stream()
                    : Stream.empty())
            .max(Duration::compareTo)
            .orElseGet(() -> names.lock().remaining());
    return left.isZero() ? FREE : Math.max(1, left.toMillis());
  }

  @Override
  public boolean forceUnlock() {
    boolean ended = false;
    for (LockNames member : names.members()) {
      ended |= new OwnHolds(lockObject, member).forceUnlockSingle();
    }
    return ended;
  }

  private boolean forceUnlockSingle() {
    lost.observe(names);
    boolean own = held().stream().anyMatch(it -> it.lease.isHeld());
    for (List<HeldLock> held = held(); !held.isEmpty(); held = held()) {
      if (own) {
        endHold(held);
      } else {
        removeLost(held);
      }
    }
    // After its own release, revoke no successor, nor a lease that its transaction still needs.
    boolean done =
        own && (names.exclusive() || table.locks.containsKey(names.id(names.names().get(0))));
    return done || names.lock().forceUnlock() || own;
  }

  @Override
  public Optional<Lease> currentLease() {
    List<HeldLock> held = held();
    List<Lease> views =
        held.stream()
            .map(it -> it.lease instanceof ManagedLease own ? own.uncloseable() : it.lease)
            .toList();
    return isComplete(held)
        ? Optional.of(CombinedLease.of(MemberNames.join(names.names()), views))
        : Optional.empty();
  }
}
