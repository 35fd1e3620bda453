package dev.holdfast.memory.model;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.RevokeAnswer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The locks and semaphores of a {@link LockSpace}: their queues, holders and minimum holds. A
 * <i>minimum hold</i> keeps a lock held for a set time, even if its holder releases it or expires
 * earlier.
 */
final class LockTable {

  private final SessionNotifier notifier;
  private final GrantPolicy policy;
  private final Map<ResourceId, LockRecord> locks = new HashMap<>();
  // Locks that stay held only because of a minimum hold, after their holder released or expired.
  private final Set<ResourceId> heldOnlyForMinimumHold = new HashSet<>();
  // The size of that set at which its expired entries are removed.
  private int sweepAtSize;

  LockTable(SessionNotifier notifier, GrantPolicy policy) {
    this.notifier = notifier;
    this.policy = policy;
  }

  @Nullable LockRecord get(ResourceId resource) {
    return locks.get(resource);
  }

  @Nullable LockRecord remove(ResourceId resource) {
    return locks.remove(resource);
  }

  List<ResourceId> inUse(Moment now) {
    dropEndedMinimumHolds(now);
    return locks.values().stream()
        .filter(lock -> !lock.isIdle())
        .map(lock -> lock.resource)
        .toList();
  }

  Set<ResourceId> resources() {
    return locks.keySet();
  }

  RequestAnswer request(
      Moment now, SessionRecord session, long highestSeenSequence, Request request) {
    policy.checkSequenceAvailable(now, highestSeenSequence);
    LockRecord lock = locks.computeIfAbsent(request.resource(), LockRecord::new);
    boolean noWaiterAhead =
        policy.grantWaiters(now, highestSeenSequence, lock, lock.find(request.id()));
    RequestRecord entry = lock.find(request.id());
    RequestAnswer refusal = lock.holder(request.id()) == null ? refusal(lock, request) : null;
    if (refusal != null) {
      if (entry != null) {
        lock.remove(entry);
      }
      dropUnused(lock);
      return refusal;
    }
    if (entry == null) {
      // The request is new, or its lease time has passed, so this call is for a new lease.
      entry = new RequestRecord(request, session, now);
      boolean wantsAllFree = request.units() == Request.WHAT_IS_FREE;
      if (wantsAllFree) {
        entry.setUnits((int) Math.max(1, lock.freeUnits()));
      }
      if (noWaiterAhead && entry.units() <= lock.freeUnits()) {
        policy.grant(now, highestSeenSequence, lock, entry);
        RequestRecord grantedEntry = entry;
        request.leaseTime().ifPresent(leaseTime -> grantedEntry.startLeaseTime(now, leaseTime));
      } else if (request.mayWait() && !wantsAllFree) {
        lock.append(entry);
      } else {
        return new RequestAnswer.Refused();
      }
    }
    if (lock.holder(request.id()) != null) {
      return new RequestAnswer.Granted(GrantPolicy.grantOf(lock, entry), entry.units());
    }
    notifyHolders(lock, entry);
    return new RequestAnswer.Queued(lock.position(entry), lock.shortestRemaining(now));
  }

  boolean wouldBeGranted(Moment now, long highestSeenSequence, LockRecord lock, Request request) {
    boolean noWaiterAhead = policy.grantWaiters(now, highestSeenSequence, lock, null);
    boolean holds = lock.holder(request.id()) != null;
    boolean granted =
        holds || (noWaiterAhead && refusal(lock, request) == null && fits(lock, request));
    dropUnused(lock);
    return granted;
  }

  private static boolean fits(LockRecord lock, Request request) {
    return Math.max(1, request.units()) <= lock.freeUnits();
  }

  private static @Nullable RequestAnswer refusal(LockRecord lock, Request request) {
    if (!lock.isInitialized()) {
      return new RequestAnswer.NotSet();
    }
    return request.units() > lock.capacity() ? new RequestAnswer.TooLarge(lock.capacity()) : null;
  }

  /**
   * Notifies the holders that another session is waiting. Repeated whenever the first waiter polls,
   * because a notification can be lost.
   */
  private void notifyHolders(LockRecord lock, RequestRecord waiter) {
    if (lock.resource.kind() == ResourceKind.SEMAPHORE) {
      return;
    }
    for (RequestRecord holder : lock.holders()) {
      if (lock.firstWaiterOfOtherSession(holder) == waiter) {
        notifier.contended(holder.session.id, holder.request.id());
      }
    }
  }

  ReleaseAnswer release(
      Moment now,
      boolean sessionAlive,
      long highestSeenSequence,
      ResourceId resource,
      RequestId id) {
    LockRecord lock = locks.get(resource);
    if (lock != null) {
      GrantPolicy.dropEndedLeases(now, lock);
    }
    if (!sessionAlive || lock == null) {
      return new ReleaseAnswer(
          sessionAlive ? Outcome.NOT_HOLDING : Outcome.GONE, lock != null && lock.heldByOther(id));
    }
    RequestRecord entry = lock.find(id);
    boolean found = entry != null && !entry.leaseRemaining(now).isZero();
    if (entry != null) {
      removeUnlessInMinimumHold(now, lock, entry);
    }
    policy.grantWaiters(now, highestSeenSequence, lock, null);
    dropUnused(lock);
    return new ReleaseAnswer(found ? Outcome.RELEASED : Outcome.NOT_HOLDING, lock.heldByOther(id));
  }

  /** Removes the requests of an ended session, without serving waiters. */
  void onSessionEnded(Moment now, SessionRecord session) {
    for (RequestRecord request : List.copyOf(session.requests.values())) {
      LockRecord lock = locks.get(request.request.resource());
      if (lock != null) {
        removeUnlessInMinimumHold(now, lock, request);
        dropUnused(lock);
      }
    }
  }

  private void removeUnlessInMinimumHold(Moment now, LockRecord lock, RequestRecord request) {
    if (request.endLease(now)) {
      heldOnlyForMinimumHold.add(lock.resource);
      // Prompt the waiters to repeat their requests, so that they learn when the minimum hold ends.
      lock.waiters()
          .forEach(waiter -> notifier.retryNeeded(waiter.session.id, waiter.request.id()));
    } else {
      lock.remove(request);
    }
  }

  HoldAnswer holdAtLeast(Moment now, RequestRecord holder, Duration minimum) {
    if (heldOnlyForMinimumHold.size() >= sweepAtSize) {
      dropEndedMinimumHolds(now);
    }
    holder.holdAtLeast(now, minimum);
    return HoldAnswer.STORED;
  }

  /**
   * Removes expired minimum holds, which would otherwise stay forever if their lock is never used
   * again.
   */
  private void dropEndedMinimumHolds(Moment now) {
    for (ResourceId resource : List.copyOf(heldOnlyForMinimumHold)) {
      LockRecord lock = locks.get(resource);
      if (lock != null) {
        GrantPolicy.dropEndedLeases(now, lock);
        dropUnused(lock);
      }
    }
    heldOnlyForMinimumHold.retainAll(locks.keySet());
    sweepAtSize = 2 * heldOnlyForMinimumHold.size();
  }

  PermitsAnswer changePermits(Moment now, long highestSeenSequence, PermitsChange change) {
    LockRecord semaphore = locks.computeIfAbsent(change.semaphore(), LockRecord::new);
    PermitsAnswer answer = change(now, semaphore, change);
    if (answer.outcome() == PermitsAnswer.Outcome.CHANGED) {
      for (RequestRecord waiter : List.copyOf(semaphore.waiters())) {
        if (waiter.units() > semaphore.capacity()) {
          semaphore.remove(waiter);
          notifier.retryNeeded(waiter.session.id, waiter.request.id());
        }
      }
      policy.grantWaiters(now, highestSeenSequence, semaphore, null);
    }
    dropUnused(semaphore);
    return answer;
  }

  private static PermitsAnswer change(Moment now, LockRecord semaphore, PermitsChange change) {
    PermitsRecord permits = semaphore.permits();
    if (permits == null && change.action() == PermitsChange.Action.SET) {
      semaphore.setPermits(new PermitsRecord(now, change));
      return new PermitsAnswer(PermitsAnswer.Outcome.CHANGED, change.permits());
    }
    if (permits == null) {
      return new PermitsAnswer(PermitsAnswer.Outcome.NOT_SET, 0);
    }
    if (change.action() == PermitsChange.Action.DELETE) {
      semaphore.setPermits(null);
      return new PermitsAnswer(PermitsAnswer.Outcome.CHANGED, 0);
    }
    return permits.change(now, change);
  }

  /**
   * Removes the holder's minimum hold and, if its lease is still valid, records a revocation.
   * {@code by} identifies who revoked it.
   */
  RevokeAnswer revoke(
      Moment now, ResourceId resource, long sequence, OptionalLong token, boolean force, Party by) {
    LockRecord lock = locks.get(resource);
    RequestRecord holder = lock == null ? null : lock.holder(now, sequence);
    if (lock == null || holder == null) {
      return new RevokeAnswer.NotHeld();
    }
    holder.holdAtLeast(now, Duration.ZERO);
    if (holder.remaining(now).isZero()) {
      policy.grantWaiters(now, 0, lock, null);
      dropUnused(lock);
      return new RevokeAnswer.HoldEnded();
    }
    RequestId id = holder.request.id();
    Revocation revocation = new Revocation(id, resource, token, force, by);
    boolean alreadyPending = revocation.equals(holder.session.revocations.put(id, revocation));
    notifier.revoked(holder.session.id, revocation);
    return new RevokeAnswer.Noted(id, alreadyPending);
  }

  private void dropUnused(LockRecord lock) {
    if (lock.isUnused()) {
      locks.remove(lock.resource);
    }
  }
}
