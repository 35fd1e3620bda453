package dev.holdfast.engine.queue;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Who waits in this JVM for one lock, and which request to the store serves whom: most share the
 * pending one, first come, first served; those who ask for strict order or don't wait have their
 * own. Guarded by the queue.
 */
final class WaitList {

  private final WaiterChain coalesced = new WaiterChain();

  // Those of sharing whose wait is over. A lock that nobody waits for keeps no collections.
  private Set<Waiter> timedOut = Collections.emptySet();

  private Map<StoreRequest, Waiter> dedicated = Collections.emptyMap();
  private @Nullable StoreRequest pending;
  private int dedicatedWaitingCount;

  boolean isEmpty() {
    return !anyCoalesced() && dedicated.isEmpty();
  }

  /** How many wait. */
  int size() {
    return coalesced.size() + dedicated.size();
  }

  /** Whether callers share the pending request, or wait for the lease to be handed on. */
  boolean anyCoalesced() {
    return coalesced.size() > 0;
  }

  boolean anyDedicatedWaiting() {
    return dedicatedWaitingCount > 0;
  }

  void addCoalesced(Waiter waiter) {
    coalesced.add(waiter);
  }

  @Nullable Waiter head() {
    return coalesced.first();
  }

  void remove(Waiter waiter) {
    coalesced.remove(waiter);
    if (waiter.timedOut() && timedOut.remove(waiter) && timedOut.isEmpty()) {
      timedOut = Collections.emptySet();
    }
  }

  /** The waiter's time is up, but it stays until its request has a first response. */
  void keepTimedOut(Waiter waiter) {
    if (waiter.dedicatedRequest() == null) {
      if (timedOut.isEmpty()) {
        timedOut = new LinkedHashSet<>(4);
      }
      timedOut.add(waiter);
    }
  }

  /** Takes out everyone who shares. */
  List<Waiter> drain() {
    List<Waiter> all = coalesced.snapshot();
    all.forEach(this::remove);
    return all;
  }

  @Nullable StoreRequest pending() {
    return pending;
  }

  void setPending(@Nullable StoreRequest request) {
    pending = request;
  }

  /** Makes the pending request the first waiter's own; false if there is none. */
  boolean dedicatePendingToHead() {
    if (pending == null) {
      return false;
    }
    Waiter head = Objects.requireNonNull(head());
    remove(head);
    addDedicated(pending, head);
    pending = null;
    return true;
  }

  void addDedicated(StoreRequest request, Waiter waiter) {
    waiter.setDedicatedRequest(request);
    if (dedicated.isEmpty()) {
      dedicated = new HashMap<>(4);
    }
    dedicated.put(request, waiter);
    dedicatedWaitingCount += waiter.spec().mayWait() ? 1 : 0;
  }

  /** Parts a request from the only waiter that it serves; null if it serves none or many. */
  @Nullable Waiter removeDedicated(StoreRequest request) {
    Waiter waiter = dedicated.remove(request);
    if (waiter != null) {
      dedicatedWaitingCount -= waiter.spec().mayWait() ? 1 : 0;
      waiter.setDedicatedRequest(null);
      if (dedicated.isEmpty()) {
        dedicated = Collections.emptyMap();
      }
    }
    return waiter;
  }

  /** A snapshot of all waiters. */
  List<Waiter> all() {
    List<Waiter> all = coalesced.snapshot();
    all.addAll(dedicated.values());
    return all;
  }

  Stream<StoreRequest> requests() {
    return Stream.concat(dedicated.keySet().stream(), Stream.ofNullable(pending));
  }

  /** The request that serves a waiter; null if none is on its way. */
  @Nullable StoreRequest requestOf(Waiter waiter) {
    StoreRequest match = waiter.dedicatedRequest();
    return match != null ? match : pending;
  }

  /**
   * Like {@link #waitersOf}, but of a shared request only the late waiters, in time linear in
   * those.
   */
  List<Waiter> timedOutOrDedicated(StoreRequest request) {
    return request == pending ? List.copyOf(timedOut) : waitersOf(request);
  }

  /** Whom a request serves. */
  List<Waiter> waitersOf(StoreRequest request) {
    if (request == pending) {
      return coalesced.snapshot();
    }
    Waiter match = dedicated.get(request);
    return match == null ? List.of() : List.of(match);
  }
}
