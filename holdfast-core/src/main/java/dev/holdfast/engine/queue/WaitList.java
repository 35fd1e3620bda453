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

  private final WaiterChain sharing = new WaiterChain();

  // Those of sharing whose wait is over. A lock that nobody waits for keeps no collections.
  private Set<Waiter> late = Collections.emptySet();

  private Map<StoreRequest, Waiter> owns = Collections.emptyMap();
  private @Nullable StoreRequest pending;
  private int fair;

  boolean isEmpty() {
    return !anySharing() && owns.isEmpty();
  }

  /** How many wait. */
  int size() {
    return sharing.size() + owns.size();
  }

  /** Whether callers share the pending request, or wait for the lease to be handed on. */
  boolean anySharing() {
    return sharing.size() > 0;
  }

  boolean anyFair() {
    return fair > 0;
  }

  void share(Waiter waiter) {
    sharing.add(waiter);
  }

  @Nullable Waiter head() {
    return sharing.first();
  }

  void remove(Waiter waiter) {
    sharing.remove(waiter);
    if (waiter.late() && late.remove(waiter) && late.isEmpty()) {
      late = Collections.emptySet();
    }
  }

  /** The waiter's time is up, but it stays until its request has a first response. */
  void keepLate(Waiter waiter) {
    if (waiter.own() == null) {
      if (late.isEmpty()) {
        late = new LinkedHashSet<>(4);
      }
      late.add(waiter);
    }
  }

  /** Takes out everyone who shares. */
  List<Waiter> drain() {
    List<Waiter> all = sharing.snapshot();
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
  boolean reservePendingForHead() {
    if (pending == null) {
      return false;
    }
    Waiter head = Objects.requireNonNull(head());
    remove(head);
    own(pending, head);
    pending = null;
    return true;
  }

  void own(StoreRequest request, Waiter waiter) {
    waiter.setOwn(request);
    if (owns.isEmpty()) {
      owns = new HashMap<>(4);
    }
    owns.put(request, waiter);
    fair += waiter.spec().mayWait() ? 1 : 0;
  }

  /** Parts a request from the only waiter that it serves; null if it serves none or many. */
  @Nullable Waiter disown(StoreRequest request) {
    Waiter waiter = owns.remove(request);
    if (waiter != null) {
      fair -= waiter.spec().mayWait() ? 1 : 0;
      waiter.setOwn(null);
      if (owns.isEmpty()) {
        owns = Collections.emptyMap();
      }
    }
    return waiter;
  }

  /** A snapshot of all waiters. */
  List<Waiter> all() {
    List<Waiter> all = sharing.snapshot();
    all.addAll(owns.values());
    return all;
  }

  Stream<StoreRequest> requests() {
    return Stream.concat(owns.keySet().stream(), Stream.ofNullable(pending));
  }

  /** The request that serves a waiter; null if none is on its way. */
  @Nullable StoreRequest requestOf(Waiter waiter) {
    StoreRequest own = waiter.own();
    return own != null ? own : pending;
  }

  /**
   * Like {@link #servedBy}, but of a shared request only the late waiters, in time linear in those.
   */
  List<Waiter> lateOrOwn(StoreRequest request) {
    return request == pending ? List.copyOf(late) : servedBy(request);
  }

  /** Whom a request serves. */
  List<Waiter> servedBy(StoreRequest request) {
    if (request == pending) {
      return sharing.snapshot();
    }
    Waiter own = owns.get(request);
    return own == null ? List.of() : List.of(own);
  }
}
