package dev.holdfast.engine.queue;

import dev.holdfast.engine.queue.Unlock.Kind;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.spi.ResourceKind;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The transitions of those who share: the readers of a lock, or the holders of a semaphore's
 * permits. Guarded by the queue.
 *
 * <p>Overlapping readers share a grant within the limits of {@link HandoffBudget}, but only while
 * no writer is known to wait. Each has its own lease and token, and the last one releases the
 * grant. Readers that arrive during a request await its response. If they cannot share it, each
 * sends its own request, as permit holders always do.
 *
 * <p>A reader that owns the lock alone has no request here: it uses the writer's lease, and keeps
 * that when the writer unlocks first.
 */
final class SharedCore extends QueueCore {

  private final Map<StoreRequest, List<EngineLease>> leases = new LinkedHashMap<>(4);

  // The grant that new readers may join, and how many have joined it.
  private @Nullable StoreRequest joinable;
  private int joins;

  // The handles by acquiring thread. Null until a writer first looks for its own.
  private @Nullable IdentityHashMap<Thread, Set<EngineLease>> handles;

  SharedCore(LocalQueue queue, Cores cores) {
    super(queue, cores, LockMode.READ);
  }

  @Override
  boolean idle() {
    return leases.isEmpty() && super.idle();
  }

  @Override
  void admit(Waiter waiter, Effects effects) {
    if (queue.client().closed()) {
      waiter.fail(closed(), effects);
    } else if (!waiter.spec().mayWait() && cores.exclusive().busy()) {
      waiter.refuse(effects);
    } else if (!mayShareGrant(waiter)) {
      separate(effects);
      requestFor(waiter, effects);
    } else if (!join(waiter, effects)) {
      waiting.share(waiter);
      if (waiting.pending() == null) {
        requestForAll(waiter, effects);
      }
    }
  }

  private boolean mayShareGrant(Waiter waiter) {
    ExclusiveCore writers = cores.exclusive();
    return queue.resource().kind() == ResourceKind.LOCK
        && waiter.spec().mayShareGrant()
        && writers.current() == null
        && writers.waiting.isEmpty();
  }

  private boolean join(Waiter waiter, Effects effects) {
    StoreRequest request = joinable;
    long nowNanos = queue.client().nanos();
    if (request == null
        || request.budget().contended()
        || request.failing()
        || request.remainingNanos(nowNanos) <= 0
        || !request.handoffAllowed(joins, nowNanos)) {
      return false;
    }
    give(waiter, request, ++joins, nowNanos, effects);
    return true;
  }

  /** A writer waits, or may: no reader may overtake it by sharing an earlier request. */
  void stopSharing(Effects effects) {
    joinable = null;
    separate(effects);
  }

  /** Gives the readers of the pending request one request each, in their order of arrival. */
  private void separate(Effects effects) {
    if (waiting.reservePendingForHead()) {
      proceed(effects);
    }
  }

  @Override
  void proceed(Effects effects) {
    if (waiting.pending() == null && waiting.anySharing()) {
      for (Waiter waiter : waiting.drain()) {
        if (!join(waiter, effects)) {
          requestFor(waiter, effects);
        }
      }
    }
  }

  /** Whether something is held here. */
  boolean anyHeld() {
    long nowNanos = queue.client().nanos();
    return leases().anyMatch(lease -> lease.held(nowNanos));
  }

  /** What is held here. */
  Stream<EngineLease> leases() {
    return leases.values().stream().flatMap(List::stream);
  }

  /** A lease that a thread has acquired as a handle; null if there is none. */
  @Nullable EngineLease handleOf(Thread caller) {
    if (handles == null) {
      handles = new IdentityHashMap<>(2);
      leases().forEach(this::index);
    }
    Set<EngineLease> own = handles.get(caller);
    return own == null ? null : own.iterator().next();
  }

  private void index(EngineLease lease) {
    if (handles != null && lease.spec().owner() == null) {
      handles.computeIfAbsent(lease.spec().caller(), caller -> new LinkedHashSet<>(2)).add(lease);
    }
  }

  private void unindex(EngineLease lease) {
    if (handles != null) {
      handles.computeIfPresent(
          lease.spec().caller(), (caller, own) -> own.remove(lease) && own.isEmpty() ? null : own);
    }
  }

  // ---- leases ------------------------------------------------------------------------------

  /** A thread that owns the lock alone begins to read. */
  void readInside(ThreadHold writing, Effects effects) {
    begin(writing.owner(), writing.lease(), effects);
  }

  /** The writer's lease becomes a reader's. */
  void adopt(EngineLease lease) {
    add(lease);
    lease.request().downgrade();
  }

  @Override
  Unlock ended(ThreadHold hold, Effects effects) {
    return cores.writesOn(hold)
        ? new Unlock(Kind.COUNTED, hold, null)
        : new Unlock(Kind.RELEASING, hold, release(hold.lease(), effects));
  }

  @Override
  CompletableFuture<ReleaseOutcome> release(EngineLease lease, Effects effects) {
    expireIfOver(lease, queue.client().nanos(), effects);
    if (lease.open()) {
      lease.release();
      drop(lease);
      if (lease.leaveRequest()) {
        return lease.request().releasing().begin(effects);
      }
    }
    endWork(lease, effects);
    return lease.leaveRequest()
        ? lease.request().released()
        : CompletableFuture.completedFuture(ReleaseOutcome.HANDED_ON);
  }

  /** Gives a part back; null if there is less, and then nothing is changed. */
  @Nullable CompletableFuture<ReleaseOutcome> release(
      EngineLease lease, int units, Effects effects) {
    int left = lease.units() - units;
    if (left < 0) {
      return null;
    }
    boolean valid = lease.remainingNanos(queue.client().nanos()) > 0;
    return valid && left > 0 ? lease.shrink(left, effects) : release(lease, effects);
  }

  /** The store has given the whole lock to somebody, so all that is held is over, timers or not. */
  void expireAll(Effects effects) {
    for (EngineLease lease : leases().toList()) {
      expire(lease, effects);
    }
  }

  @Override
  List<EngineLease> leasesOf(StoreRequest request) {
    return List.copyOf(leases.getOrDefault(request, List.of()));
  }

  private void add(EngineLease lease) {
    leases.computeIfAbsent(lease.request(), request -> new ArrayList<>(1)).add(lease);
    index(lease);
  }

  @Override
  void drop(EngineLease lease) {
    unindex(lease);
    List<EngineLease> ofGrant = leases.get(lease.request());
    if (ofGrant != null && ofGrant.remove(lease) && ofGrant.isEmpty()) {
      leases.remove(lease.request());
      if (joinable == lease.request()) {
        joinable = null;
      }
    }
  }

  // ---- events of requests ------------------------------------------------------------------

  @Override
  void onQueued(StoreRequest request, Effects effects) {
    super.onQueued(request, effects);
    stopSharing(effects);
  }

  @Override
  void onRefused(StoreRequest request, Effects effects) {
    super.onRefused(request, effects);
    stopSharing(effects);
  }

  @Override
  void serve(StoreRequest request, Effects effects) {
    if (request == waiting.pending()) {
      waiting.reservePendingForHead();
    }
    Waiter waiter = waiting.disown(request);
    if (waiter == null) {
      request.withdraw(effects);
      return;
    }
    cores.exclusive().expireStale(effects);
    give(waiter, request, 0, queue.client().nanos(), effects);
    if (mayShareGrant(waiter)) {
      joinable = request;
      joins = 0;
    }
    proceed(effects);
  }

  private void give(
      Waiter waiter, StoreRequest request, int number, long nowNanos, Effects effects) {
    EngineLease lease = EngineLease.begin(request, waiter.spec(), number, nowNanos, effects);
    add(lease);
    Thread owner = waiter.spec().owner();
    if (owner != null) {
      begin(owner, lease, effects);
    }
    waiter.give(lease, number > 0, effects);
  }
}
