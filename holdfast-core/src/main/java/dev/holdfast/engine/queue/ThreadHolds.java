package dev.holdfast.engine.queue;

import dev.holdfast.engine.session.EngineContext;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The threads that own one lock in one mode, by identity of the thread and never by its id, so that
 * no new thread inherits the hold of an old one. At most one of those who own it alone is held;
 * others are lost, or wait for the outcome of their release. Guarded by the queue.
 */
final class ThreadHolds {

  // Never added to: see writable. A lock that is held by a handle needs no maps.
  private static final IdentityHashMap<Thread, ThreadHold> NONE = new IdentityHashMap<>(0);

  private final LockMode mode;
  // By identity also where a subclass of Thread has an equality of its own.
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
   * A thread owns a lease.
   *
   * @return the hold whose place it takes: its release had no answer yet; null if there was none
   */
  @Nullable ThreadHold add(Thread owner, EngineLease lease) {
    holds = writable(holds);
    return holds.put(owner, new ThreadHold(owner, lease, mode, 1));
  }

  /** Whether a hold is held, lost, or waits for the outcome of its release. */
  boolean contains(ThreadHold hold) {
    return holds.get(hold.owner()) == hold || superseded.get(hold.owner()) == hold;
  }

  /**
   * Sets a lost hold aside.
   *
   * @return the older superseded hold that it has absorbed; null if there was none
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

  /** The hold of a thread, held or lost; null if there is none or it is only being released. */
  @Nullable ThreadHold get(Thread thread) {
    ThreadHold hold = holds.get(thread);
    return hold == null || hold.unconfirmedRelease() != null ? null : hold;
  }

  /** Whether the thread's hold is only waiting for the outcome of its release. */
  boolean awaitsRelease(Thread thread) {
    ThreadHold hold = holds.get(thread);
    return hold != null && hold.unconfirmedRelease() != null;
  }

  /** The hold that a lease belongs to; null if it is a handle's. */
  @Nullable ThreadHold of(EngineLease lease) {
    Thread owner = lease.spec().owner();
    ThreadHold hold = owner == null ? null : holds.get(owner);
    return hold != null && hold.lease() == lease ? hold : null;
  }

  /** Counts one hold down. */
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

  /** Keeps a hold whose release has no answer yet, unless its thread owns the lock anew. */
  void keepUnconfirmed(ThreadHold hold, CompletableFuture<ReleaseOutcome> release) {
    hold.setUnconfirmedRelease(release);
    holds = writable(holds);
    holds.putIfAbsent(hold.owner(), hold);
  }

  boolean remove(ThreadHold hold) {
    IdentityHashMap<Thread, ThreadHold> from = holds.get(hold.owner()) == hold ? holds : superseded;
    return from.get(hold.owner()) == hold && from.remove(hold.owner()) == hold;
  }

  /** The threads that have ended without unlocking; each is returned once. */
  List<ThreadHold> leaked(EngineContext context) {
    List<ThreadHold> leaked = new ArrayList<>();
    for (ThreadHold hold : holds.values()) {
      if (hold.detectLeak(context)) {
        leaked.add(hold);
      }
    }
    return leaked;
  }
}
