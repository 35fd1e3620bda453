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

/** The locks and semaphores of a {@link LockSpace}: their queues, holders and minimum holds. */
final class LockTable {

  private final Messages messages;
  private final GrantPolicy policy;
  private final Map<ResourceId, LockRecord> locks = new HashMap<>();
  // Locks that a minimum hold has kept after their holder left.
  private final Set<ResourceId> abandoned = new HashSet<>();
  private int sweepAtSize;

  LockTable(Messages messages, GrantPolicy policy) {
    this.messages = messages;
    this.policy = policy;
  }

  @Nullable LockRecord get(ResourceId resource) {
    return locks.get(resource);
  }

  @Nullable LockRecord remove(ResourceId resource) {
    return locks.remove(resource);
  }

  List<ResourceId> inUse(Moment now) {
    dropEndedMinimums(now);
    return locks.values().stream()
        .filter(lock -> !lock.isIdle())
        .map(lock -> lock.resource)
        .toList();
  }

  Set<ResourceId> resources() {
    return locks.keySet();
  }

  RequestAnswer request(Moment now, SessionRecord session, long seen, Request request) {
    policy.requireSequence(now, seen);
    LockRecord lock = locks.computeIfAbsent(request.resource(), LockRecord::new);
    boolean open = policy.serve(now, seen, lock, lock.find(request.id()));
    RequestRecord own = lock.find(request.id());
    RequestAnswer impossible = lock.holder(request.id()) == null ? refusal(lock, request) : null;
    if (impossible != null) {
      if (own != null) {
        lock.remove(own);
      }
      dropUnused(lock);
      return impossible;
    }
    if (own == null) {
      // It is new, or its own bound had passed: what is asked for now is a new lease.
      own = new RequestRecord(request, session, now);
      boolean drains = request.units() == Request.WHAT_IS_FREE;
      if (drains) {
        own.setUnits((int) Math.max(1, lock.free()));
      }
      if (open && own.units() <= lock.free()) {
        policy.grant(now, seen, lock, own);
        RequestRecord atOnce = own;
        request.leaseTime().ifPresent(leaseTime -> atOnce.bound(now, leaseTime));
      } else if (request.mayWait() && !drains) {
        lock.append(own);
      } else {
        return new RequestAnswer.Refused();
      }
    }
    if (lock.holder(request.id()) != null) {
      return new RequestAnswer.Granted(GrantPolicy.grantOf(lock, own), own.units());
    }
    notifyHolders(lock, own);
    return new RequestAnswer.Queued(lock.place(own), lock.shortestRemaining(now));
  }

  boolean wouldBeGranted(Moment now, long seen, LockRecord lock, Request request) {
    boolean open = policy.serve(now, seen, lock, null);
    boolean holds = lock.holder(request.id()) != null;
    boolean granted = holds || (open && refusal(lock, request) == null && fits(lock, request));
    dropUnused(lock);
    return granted;
  }

  private static boolean fits(LockRecord lock, Request request) {
    return Math.max(1, request.units()) <= lock.free();
  }

  private static @Nullable RequestAnswer refusal(LockRecord lock, Request request) {
    if (!lock.isSet()) {
      return new RequestAnswer.NotSet();
    }
    return request.units() > lock.capacity() ? new RequestAnswer.TooLarge(lock.capacity()) : null;
  }

  /** Repeated whenever the first waiter polls, because a notification can be lost. */
  private void notifyHolders(LockRecord lock, RequestRecord waiter) {
    if (lock.resource.kind() == ResourceKind.SEMAPHORE) {
      return;
    }
    for (RequestRecord holder : lock.holders()) {
      if (lock.firstOther(holder) == waiter) {
        messages.othersWait(holder.session.id, holder.request.id());
      }
    }
  }

  ReleaseAnswer release(Moment now, boolean alive, long seen, ResourceId resource, RequestId id) {
    LockRecord lock = locks.get(resource);
    if (lock != null) {
      GrantPolicy.dropEndedLeases(now, lock);
    }
    if (!alive || lock == null) {
      return new ReleaseAnswer(
          alive ? Outcome.NOT_HOLDING : Outcome.GONE, lock != null && lock.heldByOther(id));
    }
    RequestRecord own = lock.find(id);
    boolean found = own != null && !own.leaseRemaining(now).isZero();
    if (own != null) {
      leave(now, lock, own);
    }
    policy.serve(now, seen, lock, null);
    dropUnused(lock);
    return new ReleaseAnswer(found ? Outcome.RELEASED : Outcome.NOT_HOLDING, lock.heldByOther(id));
  }

  /** Removes the requests of an ended session, without serving waiters. */
  void end(Moment now, SessionRecord session) {
    for (RequestRecord request : List.copyOf(session.requests.values())) {
      LockRecord lock = locks.get(request.request.resource());
      if (lock != null) {
        leave(now, lock, request);
        dropUnused(lock);
      }
    }
  }

  private void leave(Moment now, LockRecord lock, RequestRecord request) {
    if (request.abandon(now)) {
      abandoned.add(lock.resource);
      // Waiters ask again, and so learn when the minimum hold ends.
      lock.waiters().forEach(waiter -> messages.refused(waiter.session.id, waiter.request.id()));
    } else {
      lock.remove(request);
    }
  }

  HoldAnswer holdAtLeast(Moment now, RequestRecord holder, Duration minimum) {
    if (abandoned.size() >= sweepAtSize) {
      dropEndedMinimums(now);
    }
    holder.holdAtLeast(now, minimum);
    return HoldAnswer.STORED;
  }

  /** Nothing else would remove the hold of a name that is never used again. */
  private void dropEndedMinimums(Moment now) {
    for (ResourceId resource : List.copyOf(abandoned)) {
      LockRecord lock = locks.get(resource);
      if (lock != null) {
        GrantPolicy.dropEndedLeases(now, lock);
        dropUnused(lock);
      }
    }
    abandoned.retainAll(locks.keySet());
    sweepAtSize = 2 * abandoned.size();
  }

  PermitsAnswer changePermits(Moment now, long seen, PermitsChange change) {
    LockRecord semaphore = locks.computeIfAbsent(change.semaphore(), LockRecord::new);
    PermitsAnswer answer = change(now, semaphore, change);
    if (answer.outcome() == PermitsAnswer.Outcome.CHANGED) {
      for (RequestRecord waiter : List.copyOf(semaphore.waiters())) {
        if (waiter.units() > semaphore.capacity()) {
          semaphore.remove(waiter);
          messages.refused(waiter.session.id, waiter.request.id());
        }
      }
      policy.serve(now, seen, semaphore, null);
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

  RevokeAnswer revoke(
      Moment now, ResourceId resource, long sequence, OptionalLong token, boolean force, Party by) {
    LockRecord lock = locks.get(resource);
    RequestRecord holder = lock == null ? null : lock.holder(now, sequence);
    if (lock == null || holder == null) {
      return new RevokeAnswer.NotHeld();
    }
    holder.holdAtLeast(now, Duration.ZERO);
    if (holder.remaining(now).isZero()) {
      policy.serve(now, 0, lock, null);
      dropUnused(lock);
      return RevokeAnswer.HOLD_ENDED;
    }
    RequestId id = holder.request.id();
    Revocation note = new Revocation(id, resource, token, force, by);
    boolean before = note.equals(holder.session.revocations.put(id, note));
    messages.revoked(holder.session.id, note);
    return new RevokeAnswer.Noted(id, before);
  }

  private void dropUnused(LockRecord lock) {
    if (lock.isUnused()) {
      locks.remove(lock.resource);
    }
  }
}
