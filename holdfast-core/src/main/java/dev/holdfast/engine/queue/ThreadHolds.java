package dev.holdfast.engine.queue;

import dev.holdfast.engine.session.EngineContext;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ThreadHold}s (a thread's lease and hold count) of one lock in one mode. They are keyed
 * by thread identity, not by thread id, so that a new thread cannot inherit a hold. At most one
 * exclusive hold is valid; the others are lost, or await the outcome of their release. Guarded by
 * the queue's mutex.
 */
final class ThreadHolds {

  // A shared empty map, which writable() replaces before any insert. A lock that no thread owns
  // thus allocates no maps.
  private static final IdentityHashMap<Thread, ThreadHold> NONE = new IdentityHashMap<>(0);

  private final LockMode mode;
  // By identity, because a subclass of Thread may override equals.
  private IdentityHashMap<Thread, ThreadHold> holds = NONE;

  // Lost holds whose thread has tried to lock again. Kept only so that their unlock still throws.
  private IdentityHashMap<Thread, ThreadHold> superseded = NONE;

  ThreadHolds(LockMode mode) {
    this.mode = mode;
  }

  private static IdentityHashMap<Thread, ThreadHold> writable(
      IdentityHashMap<Thread, ThreadHold> map) {
    return map.isEmpty() ? new IdentityHashMap<>(1) : map;
  }

  boolean isEmpty() {
    return holds.isEmpty() && superseded.isEmpty();
  }

  /**
   * Makes a thread the owner of a lease.
   *
   * @return the replaced hold, whose release was still unconfirmed; null if there was none
   */
  @Nullable ThreadHold add(Thread owner, EngineLease lease) {
    holds = writable(holds);
    return holds.put(owner, new ThreadHold(owner, lease, mode, 1));
  }

  /** Whether a hold is still tracked: valid, lost, or awaiting the outcome of its release. */
  boolean contains(ThreadHold hold) {
    return holds.get(hold.owner()) == hold || superseded.get(hold.owner()) == hold;
  }

  /**
   * Moves a lost hold to the superseded set.
   *
   * @return the older superseded hold that was merged into it; null if there was none
   */
  @Nullable ThreadHold supersede(ThreadHold hold) {
    if (hold.unconfirmedRelease() != null) {
      return null;
    }
    holds.remove(hold.owner());
    superseded = writable(superseded);
    ThreadHold older = superseded.put(hold.owner(), hold);
    if (older != null) {
      hold.merge(older);
    }
    return older;
  }

  /** The hold that the thread's next unlock applies to; null if there is none. */
  @Nullable ThreadHold toUnlock(Thread thread) {
    ThreadHold hold = holds.get(thread);
    return hold == null ? superseded.get(thread) : hold;
  }

  /** A thread's hold, valid or lost; null if there is none or it is being released. */
  @Nullable ThreadHold get(Thread thread) {
    ThreadHold hold = holds.get(thread);
    return hold == null || hold.unconfirmedRelease() != null ? null : hold;
  }

  /** Whether the thread's hold is only waiting for the outcome of its release. */
  boolean awaitsRelease(Thread thread) {
    ThreadHold hold = holds.get(thread);
    return hold != null && hold.unconfirmedRelease() != null;
  }

  /**
   * The hold that uses a lease; null if the lease was acquired as a handle, which no thread owns.
   */
  @Nullable ThreadHold of(EngineLease lease) {
    Thread owner = lease.spec().owner();
    ThreadHold hold = owner == null ? null : holds.get(owner);
    return hold != null && hold.lease() == lease ? hold : null;
  }

  /** Decrements the thread's hold count. */
  UnlockResult unlock(Thread thread) {
    ThreadHold hold = toUnlock(thread);
    if (hold == null) {
      return UnlockResult.NOT_HELD;
    }
    CompletableFuture<ReleaseOutcome> earlier = hold.unconfirmedRelease();
    if (earlier != null) {
      return new UnlockResult(UnlockResult.Kind.RELEASING, hold, earlier);
    }
    hold.decrement();
    if (hold.count() > 0) {
      return new UnlockResult(UnlockResult.Kind.DECREMENTED, hold, null);
    }
    remove(hold);
    return new UnlockResult(UnlockResult.Kind.LAST, hold, null);
  }

  /** Keeps a hold whose release is unconfirmed, unless its thread has locked again. */
  void keepUnconfirmed(ThreadHold hold, CompletableFuture<ReleaseOutcome> release) {
    hold.setUnconfirmedRelease(release);
    holds = writable(holds);
    holds.putIfAbsent(hold.owner(), hold);
  }

  boolean remove(ThreadHold hold) {
    IdentityHashMap<Thread, ThreadHold> from = holds.get(hold.owner()) == hold ? holds : superseded;
    return from.get(hold.owner()) == hold && from.remove(hold.owner()) == hold;
  }

  /** The holds of threads that terminated without unlocking; each is returned once. */
  List<ThreadHold> findLeaked(EngineContext context) {
    List<ThreadHold> leaked = new ArrayList<>();
    for (ThreadHold hold : holds.values()) {
      if (hold.detectLeak(context)) {
        leaked.add(hold);
      }
    }
    return leaked;
  }
}
