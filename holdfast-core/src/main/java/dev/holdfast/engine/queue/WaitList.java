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
 * The local waiters for one lock, and the store request that serves each. Most are
 * <i>coalesced</i>: they share one store request, and are served in FIFO order. Fair waiters and
 * callers that do not wait each have a <i>dedicated</i> request. Guarded by the queue's mutex.
 */
final class WaitList {

  private final WaiterChain coalesced = new WaiterChain();

  // The coalesced waiters that have timed out. Starts as an immutable empty collection, like the
  // map below, to save memory.
  private Set<Waiter> timedOut = Collections.emptySet();

  private Map<StoreRequest, Waiter> dedicated = Collections.emptyMap();
  private @Nullable StoreRequest coalescedRequest;
  private int dedicatedWaitingCount;

  boolean isEmpty() {
    return !anyCoalesced() && dedicated.isEmpty();
  }

  int size() {
    return coalesced.size() + dedicated.size();
  }

  /** Whether any waiter shares the coalesced request or waits for a local handoff. */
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

  /** Keeps a timed-out waiter until its request has a first response. */
  void keepTimedOut(Waiter waiter) {
    if (waiter.dedicatedRequest() == null) {
      if (timedOut.isEmpty()) {
        timedOut = new LinkedHashSet<>(4);
      }
      timedOut.add(waiter);
    }
  }

  /** Removes and returns all coalesced waiters. */
  List<Waiter> drain() {
    List<Waiter> all = coalesced.snapshot();
    all.forEach(this::remove);
    return all;
  }

  @Nullable StoreRequest coalescedRequest() {
    return coalescedRequest;
  }

  void setCoalescedRequest(@Nullable StoreRequest request) {
    coalescedRequest = request;
  }

  /** Makes the coalesced request the first waiter's dedicated request; false if there is none. */
  boolean dedicateCoalescedRequestToHead() {
    if (coalescedRequest == null) {
      return false;
    }
    Waiter head = Objects.requireNonNull(head());
    remove(head);
    addDedicated(coalescedRequest, head);
    coalescedRequest = null;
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

  /**
   * Removes and returns the waiter of a dedicated request; null if the request is not dedicated.
   */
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

  /** The waiters, lazily: the coalesced ones in order, then the others. */
  Stream<Waiter> stream() {
    return Stream.concat(coalesced.stream(), dedicated.values().stream());
  }

  int coalescedCount() {
    return coalesced.size();
  }

  /** The request that serves a waiter; null if there is none. */
  @Nullable StoreRequest requestOf(Waiter waiter) {
    StoreRequest match = waiter.dedicatedRequest();
    return match != null ? match : coalescedRequest;
  }

  /**
   * Like {@link #waitersOf}, but for the coalesced request returns only the timed-out waiters,
   * without scanning the others.
   */
  List<Waiter> timedOutOrDedicated(StoreRequest request) {
    return request == coalescedRequest ? List.copyOf(timedOut) : waitersOf(request);
  }

  /** The waiters that a request serves. */
  List<Waiter> waitersOf(StoreRequest request) {
    if (request == coalescedRequest) {
      return coalesced.snapshot();
    }
    Waiter match = dedicated.get(request);
    return match == null ? List.of() : List.of(match);
  }
}
