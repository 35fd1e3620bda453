package dev.holdfast.jdbc.state;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies lock and semaphore operations to a row, for all databases. Requests are granted in FIFO
 * order while enough <i>units</i> are free: a semaphore has one unit per permit, a reader needs one
 * unit of a lock, and a writer needs all. The caller has checked that its session is alive.
 */
public final class LockRules {

  private LockRules() {}

  /**
   * Submits a request, or returns its current state if the row already has it.
   *
   * @param notifiedOfWaiters whether the client will be notified of later waiters; if not, a grant
   *     must assume that there are some
   */
  public static RequestAnswer request(
      Draft draft, String session, Party party, Request request, boolean notifiedOfWaiters) {
    Entry previous = draft.find(request.id());
    if (previous != null && !previous.session().equals(session)) {
      // The request continues in a new session, and must not end with the old one.
      draft.remove(previous);
    }
    boolean queueEmpty = grantWaiters(draft);
    Entry entry = draft.find(request.id());
    if (entry == null) {
      if (!draft.key().isLock() && !PermitRules.isSet(draft)) {
        return new RequestAnswer.NotSet();
      }
      if (request.units() > capacity(draft)) {
        return new RequestAnswer.TooLarge(capacity(draft));
      }
      long free = freeUnits(draft);
      boolean wantsAllFree = request.units() == Request.WHAT_IS_FREE;
      int units = wantsAllFree ? (int) Math.max(1, free) : request.units();
      boolean fits = queueEmpty && units <= free;
      if (!fits && (wantsAllFree || !request.mayWait())) {
        return new RequestAnswer.Refused();
      }
      entry = Entry.of(request.id(), session, units, party, draft.now());
      draft.append(entry);
      if (fits) {
        entry =
            grant(
                draft,
                entry.with("deadline", request.leaseTime().map(draft::timeAfter).orElse(0L)));
      }
    }
    draft.reportedSequences().put(entry.id(), entry.sequence());
    if (!entry.granted()) {
      return queued(draft, entry);
    }
    boolean othersWait =
        !notifiedOfWaiters
            || draft.entries().stream()
                .anyMatch(other -> !other.granted() && !other.session().equals(session));
    return new RequestAnswer.Granted(new Grant(entry.sequence(), othersWait), entry.units());
  }

  /**
   * Returns a waiter's position and the time until a holder may expire. Also notifies each holder
   * for which this is the first waiter of another session.
   */
  private static RequestAnswer queued(Draft draft, Entry waiter) {
    Set<String> sessionsAhead = new HashSet<>();
    int position = 1;
    for (Entry other : draft.entries()) {
      if (other.id().equals(waiter.id())) {
        break;
      }
      if (!other.granted()) {
        position++;
        sessionsAhead.add(other.session());
      }
    }
    Duration shortest = null;
    for (Entry holder : holders(draft)) {
      Duration lease = draft.leaseRemaining(holder);
      Duration hold = draft.timeUntil(holder.holdUntil());
      Duration remaining = lease.compareTo(hold) > 0 ? lease : hold;
      shortest = shortest == null || remaining.compareTo(shortest) < 0 ? remaining : shortest;
      if (draft.key().isLock()
          && !holder.session().equals(waiter.session())
          && sessionsAhead.stream().allMatch(holder.session()::equals)) {
        draft.notifyOwner(holder);
      }
    }
    return new RequestAnswer.Queued(position, shortest == null ? Duration.ZERO : shortest);
  }

  /**
   * Releases or cancels a request. If the session has ended, this changes nothing and only reports
   * whether another request holds the resource.
   */
  public static ReleaseAnswer release(Draft draft, String session, RequestId id) {
    Outcome outcome = Outcome.GONE;
    if (draft.isAlive(session)) {
      Entry entry = draft.find(id);
      boolean held = (entry != null && draft.isLeased(entry)) || draft.wasPossiblyReleased(id);
      outcome = held ? Outcome.RELEASED : Outcome.NOT_HOLDING;
      if (entry != null) {
        draft.endLease(entry);
        draft.releasedRequests().add(id);
      }
      grantWaiters(draft);
    }
    return new ReleaseAnswer(
        outcome, holders(draft).stream().anyMatch(holder -> !holder.id().equals(id)));
  }

  /** Starts the lease time of a holder, unless it already has one. */
  public static SettleAnswer startLeaseTime(Draft draft, RequestId id, Duration leaseTime) {
    Entry holder = holder(draft, id);
    if (holder == null) {
      return SettleAnswer.NOT_HOLDING;
    }
    if (holder.deadline() == 0) {
      draft.put(holder.with("deadline", draft.timeAfter(leaseTime)));
    }
    return SettleAnswer.SETTLED;
  }

  /**
   * Sets a holder's minimum hold: the time for which the lock stays unavailable even after a
   * release.
   */
  public static HoldAnswer holdAtLeast(Draft draft, RequestId id, Duration minimum) {
    Entry holder = holder(draft, id);
    if (holder == null) {
      return HoldAnswer.NOT_HOLDING;
    }
    draft.put(holder.with("hold", minimum.isZero() ? 0 : draft.timeAfter(minimum)));
    return HoldAnswer.STORED;
  }

  /** Releases all but the given number of a holder's units, which also downgrades a write lock. */
  public static ShrinkAnswer shrink(Draft draft, RequestId id, int units) {
    Entry holder = holder(draft, id);
    if (holder == null) {
      return ShrinkAnswer.NOT_HOLDING;
    }
    if (units < holder.units()) {
      draft.put(holder.with("units", Math.max(1, units)));
      if (draft.key().isLock()) {
        draft.setFence(Fence.afterSharedGrant(draft.fence(), holder.sequence()));
      }
    }
    grantWaiters(draft);
    return ShrinkAnswer.SHRUNK;
  }

  /**
   * Removes the minimum hold of a grant, which ends the grant if its lease has already ended.
   *
   * @return the holder before the change; empty if no holder has this sequence number
   */
  public static Optional<Entry> removeMinimumHold(Draft draft, long sequence) {
    Optional<Entry> found =
        holders(draft).stream().filter(holder -> holder.sequence() == sequence).findFirst();
    found.ifPresent(
        holder -> {
          if (holder.released()) {
            draft.remove(holder);
            grantWaiters(draft);
          } else {
            draft.put(holder.with("hold", 0));
          }
        });
    return found;
  }

  /** Grants the waiters that fit; returns whether none is left. */
  static boolean grantWaiters(Draft draft) {
    long free = freeUnits(draft);
    for (Entry entry : draft.entries()) {
      if (!entry.granted()) {
        if (entry.units() > free) {
          return false;
        }
        free -= entry.units();
        draft.notifyOwner(grant(draft, entry));
      }
    }
    return true;
  }

  private static Entry grant(Draft draft, Entry waiter) {
    long sequence = draft.nextSequence();
    if (draft.key().isLock()) {
      draft.setFence(
          waiter.units() == Request.ALL
              ? Fence.afterExclusiveGrant(sequence)
              : Fence.afterSharedGrant(draft.fence(), sequence));
    }
    Entry holder = Entry.parse(waiter.fields().with("since", draft.now()).with("seq", sequence));
    draft.put(holder);
    return holder;
  }

  private static @Nullable Entry holder(Draft draft, RequestId id) {
    Entry entry = draft.find(id);
    return entry != null && entry.granted() && draft.isLeased(entry) ? entry : null;
  }

  static List<Entry> holders(Draft draft) {
    return draft.entries().stream().filter(Entry::granted).toList();
  }

  static int capacity(Draft draft) {
    return draft.key().isLock() ? Request.ALL : PermitRules.total(draft);
  }

  /** Negative if a semaphore's permits were reduced below the number held. */
  static long freeUnits(Draft draft) {
    long free = capacity(draft);
    for (Entry entry : draft.entries()) {
      free -= entry.granted() ? entry.units() : 0;
    }
    return free;
  }
}
