package dev.holdfast.memory.model;

import dev.holdfast.LockKind;
import dev.holdfast.LockView;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One lock or semaphore: its capacity, holders and waiters. Capacity is counted in <i>units</i>: a
 * semaphore's permits, or shares of a lock, of which an exclusive holder has all. Confined to its
 * {@link LockSpace}.
 *
 * <p>The requests of a session are removed when its end is detected, so every request here is alive
 * or within its minimum hold time. A lock can have waiters but no holder if the holder died and no
 * waiter has polled since, or if the waiters' clients are disconnected.
 */
final class LockRecord {

  final ResourceId resource;

  /** The permits of a semaphore; always null for a lock. */
  private @Nullable PermitsRecord permits;

  private final Map<RequestId, RequestRecord> holders = new LinkedHashMap<>();
  private final Map<RequestId, RequestRecord> queue = new LinkedHashMap<>();

  /** The total units of all holders. */
  private long unitsHeld;

  LockRecord(ResourceId resource) {
    this.resource = resource;
  }

  @Nullable PermitsRecord permits() {
    return permits;
  }

  void setPermits(@Nullable PermitsRecord newPermits) {
    permits = newPermits;
  }

  boolean isInitialized() {
    return resource.kind() == ResourceKind.LOCK || permits != null;
  }

  int capacity() {
    if (resource.kind() == ResourceKind.LOCK) {
      return Request.ALL;
    }
    return permits == null ? 0 : permits.capacity();
  }

  /** The number of free units; negative if the total permits were reduced below the number held. */
  long freeUnits() {
    return capacity() - unitsHeld;
  }

  /** The total and available permits. Expired leases do not count as held. */
  Optional<Permits> asPermits(Moment now) {
    long expiredUnits =
        holders.values().stream()
            .filter(holder -> holder.remaining(now).isZero())
            .mapToLong(RequestRecord::units)
            .sum();
    return permits == null
        ? Optional.empty()
        : Optional.of(new Permits(capacity(), Math.toIntExact(freeUnits() + expiredUnits)));
  }

  Collection<RequestRecord> holders() {
    return holders.values();
  }

  Collection<RequestRecord> waiters() {
    return queue.values();
  }

  boolean isIdle() {
    return holders.isEmpty() && queue.isEmpty();
  }

  boolean isUnused() {
    return isIdle() && permits == null;
  }

  @Nullable RequestRecord holder(RequestId id) {
    return holders.get(id);
  }

  /** The live holder whose grant has this sequence number; null if there is none. */
  @Nullable RequestRecord holder(Moment now, long sequence) {
    for (RequestRecord holder : holders.values()) {
      if (holder.sequence() == sequence && !holder.remaining(now).isZero()) {
        return holder;
      }
    }
    return null;
  }

  @Nullable RequestRecord find(RequestId id) {
    RequestRecord holder = holders.get(id);
    return holder != null ? holder : queue.get(id);
  }

  boolean heldByOther(RequestId id) {
    return holders.size() > (holders.containsKey(id) ? 1 : 0);
  }

  /** Adds a request at the tail of the queue. */
  void append(RequestRecord waiter) {
    queue.put(waiter.request.id(), waiter);
    waiter.session.requests.put(waiter.request.id(), waiter);
  }

  /** Makes a queued or new request a holder. */
  void addHolder(RequestRecord granted) {
    queue.remove(granted.request.id());
    granted.session.requests.put(granted.request.id(), granted);
    holders.put(granted.request.id(), granted);
    unitsHeld += granted.units();
  }

  /** Reduces a holder's units. */
  void shrink(RequestRecord holder, int units) {
    unitsHeld -= holder.units() - units;
    holder.setUnits(units);
  }

  /** Removes a waiting or granted request. */
  void remove(RequestRecord removed) {
    removed.session.requests.remove(removed.request.id());
    if (holders.remove(removed.request.id(), removed)) {
      unitsHeld -= removed.units();
    } else {
      queue.remove(removed.request.id());
    }
  }

  /** Whether a session other than the holder's is waiting. */
  boolean hasWaiterOfOtherSession(RequestRecord holder) {
    return firstWaiterOfOtherSession(holder) != null;
  }

  /** The first waiter of a session other than the holder's. */
  @Nullable RequestRecord firstWaiterOfOtherSession(RequestRecord holder) {
    for (RequestRecord waiter : queue.values()) {
      if (waiter.session != holder.session) {
        return waiter;
      }
    }
    return null;
  }

  /** The position of a waiter in the queue, starting at 1. */
  int position(RequestRecord waiter) {
    int position = 1;
    for (RequestRecord other : queue.values()) {
      if (other == waiter) {
        return position;
      }
      position++;
    }
    throw new IllegalStateException("Not in the queue: " + waiter.request.id());
  }

  /** The time until the first holder expires if nothing is renewed. */
  Duration shortestRemaining(Moment now) {
    return holders.values().stream()
        .map(holder -> holder.remaining(now))
        .min(Duration::compareTo)
        .orElse(Duration.ZERO);
  }

  QueueHead head(Moment now) {
    QueueHead head = QueueHead.of(view(now, QueueHead.LISTED_MAX));
    int omitted = queue.size() - head.waiters();
    return new QueueHead(head.view(), head.omittedHolders(), head.omittedUnits(), omitted, true);
  }

  LockView view(Moment now) {
    return view(now, queue.size());
  }

  private LockView view(Moment now, int waitersMax) {
    LockKind kind = resource.kind().shown();
    return new LockView(
        resource.name(),
        kind,
        capacity(),
        holders.values().stream()
            .filter(holder -> !holder.remaining(now).isZero())
            .map(holder -> holder.asHolder(now))
            .toList(),
        queue.values().stream().limit(waitersMax).map(RequestRecord::asWaiter).toList());
  }
}
