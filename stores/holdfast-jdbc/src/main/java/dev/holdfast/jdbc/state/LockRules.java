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
   * @param keepFence whether an exclusive grant should keep the value of the {@link FenceColumn}
   */
  public static RequestAnswer request(
      MutableRow row,
      String session,
      Party requester,
      Request request,
      boolean notifiedOfWaiters,
      boolean keepFence) {
    Entry previous = row.find(request.id());
    if (previous != null && !previous.session().equals(session)) {
      // The request continues in a new session, and must not end with the old one.
      row.remove(previous);
    }
    boolean queueEmpty = grantWaiters(row);
    Entry entry = row.find(request.id());
    if (entry == null) {
      if (!row.key().isLock() && !PermitRules.isSet(row)) {
        return new RequestAnswer.NotSet();
      }
      if (request.units() > capacity(row)) {
        return new RequestAnswer.TooLarge(capacity(row));
      }
      long free = freeUnits(row);
      boolean wantsAllFree = request.units() == Request.WHAT_IS_FREE;
      int units = wantsAllFree ? (int) Math.max(1, free) : request.units();
      boolean fits = queueEmpty && units <= free;
      if (!fits && (wantsAllFree || !request.mayWait())) {
        return new RequestAnswer.Refused();
      }
      entry = Entry.of(request.id(), session, units, requester, row.now());
      if (keepFence && row.key().isLock() && units == Request.ALL) {
        entry = entry.with(FenceColumn.KEEP_FIELD, 1);
      }
      row.append(entry);
      if (fits) {
        entry =
            grant(row, entry.with("deadline", request.leaseTime().map(row::timeAfter).orElse(0L)));
      }
    }
    row.reportedSequences().put(entry.id(), entry.sequence());
    if (!entry.granted()) {
      return queued(row, entry);
    }
    row.storeFloor();
    boolean othersWait =
        !notifiedOfWaiters
            || row.entries().stream()
                .anyMatch(other -> !other.granted() && !other.session().equals(session));
    return new RequestAnswer.Granted(new Grant(entry.sequence(), othersWait), entry.units());
  }

  /**
   * Returns a waiter's position and the time until a holder may expire. Also notifies a lock's
   * holder if this is the first waiter from a session other than the holder's.
   */
  private static RequestAnswer queued(MutableRow row, Entry waiter) {
    Set<String> sessionsAhead = new HashSet<>();
    int position = 1;
    for (Entry other : row.entries()) {
      if (other.id().equals(waiter.id())) {
        break;
      }
      if (!other.granted()) {
        position++;
        sessionsAhead.add(other.session());
      }
    }
    Duration shortest = null;
    for (Entry holder : holders(row)) {
      Duration lease = row.leaseRemaining(holder);
      Duration hold = row.timeUntil(holder.holdUntil());
      Duration remaining = lease.compareTo(hold) > 0 ? lease : hold;
      shortest = shortest == null || remaining.compareTo(shortest) < 0 ? remaining : shortest;
      if (row.key().isLock()
          && !holder.session().equals(waiter.session())
          && sessionsAhead.stream().allMatch(holder.session()::equals)) {
        row.notifyOwner(holder);
      }
    }
    return new RequestAnswer.Queued(position, shortest == null ? Duration.ZERO : shortest);
  }

  /**
   * Releases or cancels a request. If the session has ended, this changes nothing and only reports
   * whether another request holds the resource.
   */
  public static ReleaseAnswer release(MutableRow row, String session, RequestId id) {
    Outcome outcome = Outcome.GONE;
    if (row.isAlive(session)) {
      Entry entry = row.find(id);
      boolean held = (entry != null && row.isLive(entry)) || row.wasPossiblyReleased(id);
      outcome = held ? Outcome.RELEASED : Outcome.NOT_HOLDING;
      if (entry != null) {
        row.endLease(entry);
        row.releasedRequests().add(id);
      }
      grantWaiters(row);
    }
    return new ReleaseAnswer(
        outcome, holders(row).stream().anyMatch(holder -> !holder.id().equals(id)));
  }

  /** Starts the lease time of a holder, unless it already has one. */
  public static SettleAnswer startLeaseTime(MutableRow row, RequestId id, Duration leaseTime) {
    Entry holder = holder(row, id);
    if (holder == null) {
      return SettleAnswer.NOT_HOLDING;
    }
    if (holder.deadline() == 0) {
      row.put(holder.with("deadline", row.timeAfter(leaseTime)));
    }
    return SettleAnswer.SETTLED;
  }

  /** Makes the lease time of a holder last at least this long from now. */
  public static HoldAnswer extendLeaseTime(MutableRow row, RequestId id, Duration leaseTime) {
    Entry holder = holder(row, id);
    if (holder == null) {
      return HoldAnswer.NOT_HOLDING;
    }
    row.put(holder.with("deadline", Math.max(holder.deadline(), row.timeAfter(leaseTime))));
    return HoldAnswer.STORED;
  }

  /** Repeats an extension that a failover has lost, unless the lease has already expired. */
  public static void restoreDeadline(MutableRow row, RequestId id, long deadline) {
    Entry holder = holder(row, id);
    if (holder != null) {
      row.put(holder.with("deadline", deadline));
    }
  }

  /**
   * Sets a holder's minimum hold: the time for which the lock stays unavailable even after a
   * release.
   */
  public static HoldAnswer holdAtLeast(MutableRow row, RequestId id, Duration minimum) {
    Entry holder = holder(row, id);
    if (holder == null) {
      return HoldAnswer.NOT_HOLDING;
    }
    row.put(holder.with("hold", minimum.isZero() ? 0 : row.timeAfter(minimum)));
    return HoldAnswer.STORED;
  }

  /** Releases all but the given number of a holder's units, which also downgrades a write lock. */
  public static ShrinkAnswer shrink(MutableRow row, RequestId id, int units) {
    Entry holder = holder(row, id);
    if (holder == null) {
      return ShrinkAnswer.NOT_HOLDING;
    }
    if (units < holder.units()) {
      row.put(holder.with("units", Math.max(1, units)));
      if (row.key().isLock()) {
        row.setFence(FenceColumn.afterSharedGrant(row.fence(), holder.sequence()));
      }
    }
    grantWaiters(row);
    return ShrinkAnswer.SHRUNK;
  }

  /**
   * Removes the minimum hold of a grant, which ends the grant if its lease has already ended.
   *
   * @return the holder before the change; empty if no holder has this sequence number
   */
  public static Optional<Entry> removeMinimumHold(MutableRow row, long sequence) {
    Optional<Entry> found =
        holders(row).stream().filter(holder -> holder.sequence() == sequence).findFirst();
    found.ifPresent(holder -> {
      if (holder.released()) {
        row.remove(holder);
        grantWaiters(row);
      } else {
        row.put(holder.with("hold", 0));
      }
    });
    return found;
  }

  /** Grants the waiters that fit; returns whether none is left. */
  public static boolean grantWaiters(MutableRow row) {
    long free = freeUnits(row);
    for (Entry entry : row.entries()) {
      if (!entry.granted()) {
        if (entry.units() > free || row.isPaused()) {
          return false;
        }
        free -= entry.units();
        row.notifyOwner(grant(row, entry));
      }
    }
    return true;
  }

  private static Entry grant(MutableRow row, Entry waiter) {
    long sequence = row.nextSequence();
    setFence(row, waiter, sequence);
    Entry holder = Entry.parse(waiter.fields().with("since", row.now()).with("seq", sequence));
    row.put(holder);
    return holder;
  }

  static void setFence(MutableRow row, Entry waiter, long sequence) {
    if (waiter.fields().has(FenceColumn.KEEP_FIELD) && waiter.units() == Request.ALL) {
      row.setFence(FenceColumn.afterKeepingGrant(row.fence(), sequence));
    } else if (row.key().isLock()) {
      row.setFence(
          waiter.units() == Request.ALL
              ? FenceColumn.afterExclusiveGrant(sequence)
              : FenceColumn.afterSharedGrant(row.fence(), sequence));
    }
  }

  private static @Nullable Entry holder(MutableRow row, RequestId id) {
    Entry entry = row.find(id);
    return entry != null && entry.granted() && row.isLive(entry) ? entry : null;
  }

  static List<Entry> holders(MutableRow row) {
    return row.entries().stream().filter(Entry::granted).toList();
  }

  static int capacity(MutableRow row) {
    return row.key().isLock() ? Request.ALL : PermitRules.total(row);
  }

  /** Negative if a semaphore's permits were reduced below the number held. */
  static long freeUnits(MutableRow row) {
    long free = capacity(row);
    for (Entry entry : row.entries()) {
      free -= entry.granted() ? entry.units() : 0;
    }
    return free;
  }
}
