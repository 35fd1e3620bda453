package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.store.support.ManagedLease;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The calling thread's running {@code @Locked} methods, transactions and explicit holds, and the
 * locks they hold.
 */
public final class HeldLocks {

  /** Identifies a lock, or the semaphore of the same name. */
  public record LockId(LockClient client, String name, boolean permit) {}

  /** The lease of a single lock, and the mode in which it was acquired. */
  public record Grant(Lease lease, boolean exclusive) {}

  /** Something that holds locks. Scopes need not end in the reverse order of their start. */
  interface Scope {

    /** The locks that later calls on this thread can reenter. */
    default Map<LockId, Grant> grants() {
      return Map.of();
    }

    default boolean holdsAny(List<LockId> keys) {
      for (LockId key : keys) {
        if (grants().containsKey(key)) {
          return true;
        }
      }
      return false;
    }

    /** Receives the duty to resume a release when this scope no longer holds these locks. */
    default void inherit(List<LockId> keys, PendingRelease release) {
      throw new IllegalStateException("This scope holds no locks");
    }

    /** Lets a scope end on another thread, which cannot {@link HeldLocks#exit} it. */
    default boolean hasEnded() {
      return false;
    }
  }

  /**
   * A running call, its lease, and the grant of each of its names, in their order.
   *
   * @param inherited the releases of locks that were unlocked while the call used them
   */
  public record Hold(
      LockedMethod method, Lease lease, Map<LockId, Grant> grants, List<Runnable> inherited)
      implements Scope {

    /** Combines the leases that the call reenters with the one that it has acquired, if any. */
    public static Hold of(LockedCall call, @Nullable Lease acquired) {
      Map<String, Lease> members = new TreeMap<>(call.reentered());
      if (acquired != null && call.names().size() == 1) {
        members.put(call.name(), acquired);
      } else if (acquired != null) {
        acquired.members().forEach(member -> members.put(member.name(), member));
      }
      Map<LockId, Grant> grants = new LinkedHashMap<>();
      members.forEach((name, member) -> {
        LockId key = call.lockId(name);
        // Keep the original mode: a READ call may be reentering the thread's write lock.
        Grant held = call.reentered().containsKey(name) ? find(key, false) : null;
        grants.put(key, held == null ? new Grant(member, call.method().exclusive()) : held);
      });
      Lease lease =
          acquired != null && call.reentered().isEmpty()
              ? acquired
              : CombinedLease.of(call.name(), List.copyOf(members.values()));
      return new Hold(call.method(), lease, grants, new ArrayList<>());
    }

    public List<Lease> members() {
      return grants.values().stream().map(Grant::lease).toList();
    }

    /** Returns the lease for the application, which may close it on any thread. */
    public Lease exposeLease() {
      for (Lease member : members()) {
        if (member instanceof ManagedLease managed) {
          managed.markExposed();
        }
      }
      return lease;
    }

    @Override
    public void inherit(List<LockId> keys, PendingRelease release) {
      inherited.add(() -> release.releaseUnused(keys));
    }

    /** Called after {@link HeldLocks#exit}. */
    public void releaseInherited() {
      PendingRelease.runAll(inherited);
    }
  }

  /** Innermost first. A stored list is never changed; null stands for the empty one. */
  private static final ThreadLocal<@Nullable List<Scope>> SCOPES = new ThreadLocal<>();

  private HeldLocks() {}

  public static void enter(Scope scope) {
    List<Scope> all = new ArrayList<>(scopes(Scope.class));
    all.add(0, scope);
    SCOPES.set(all);
  }

  @SuppressWarnings("ReferenceEquality") // The holds of nested calls can be equal.
  public static void exit(Scope scope) {
    List<Scope> rest = select(Scope.class, it -> it != scope);
    if (rest.isEmpty()) {
      SCOPES.remove();
    } else {
      SCOPES.set(rest);
    }
  }

  /** The thread's scopes of one kind, innermost first. */
  static <T extends Scope> List<T> scopes(Class<T> kind) {
    return select(kind, it -> true);
  }

  static <T extends Scope> @Nullable T innermost(Class<T> kind) {
    return first(scopes(kind));
  }

  /** The scopes of one kind that hold the lock, innermost first. */
  static <T extends Scope> List<T> holders(Class<T> kind, LockId key) {
    return select(kind, it -> it.grants().containsKey(key));
  }

  static @Nullable Scope innermostHolder(LockId key) {
    return first(holders(Scope.class, key));
  }

  /** Each lock and unlock asks many times, and usually finds nothing. So this uses no stream. */
  @SuppressWarnings("MixedMutabilityReturnType") // Callers only read it.
  private static <T extends Scope> List<T> select(Class<T> kind, Predicate<Scope> condition) {
    List<Scope> all = SCOPES.get();
    if (all == null) {
      return List.of();
    }
    List<T> found = new ArrayList<>(0);
    for (Scope scope : all) {
      if (kind.isInstance(scope) && !scope.hasEnded() && condition.test(scope)) {
        found.add(kind.cast(scope));
      }
    }
    return found;
  }

  private static <T> @Nullable T first(List<T> scopes) {
    return scopes.isEmpty() ? null : scopes.get(0);
  }

  /**
   * The lease of the innermost running method that holds a lock, rather than a permit.
   *
   * @return the lease; empty if the thread holds none
   */
  public static Optional<Lease> current() {
    return scopes(Hold.class).stream()
        .filter(it -> !it.method().usesPermits())
        .findFirst()
        .map(Hold::exposeLease);
  }

  public static boolean isHeldByRunningCall(LockId key) {
    return !holders(Hold.class, key).isEmpty();
  }

  /** Whether a running call or an explicit hold has the lock, and not just a transaction. */
  public static boolean isInUse(LockId key) {
    return holders(Scope.class, key).stream().anyMatch(it -> !(it instanceof KeptLocks));
  }

  /** Whether a transaction or a hold has one of the locks, so that a call cannot release it. */
  public static boolean outlivesCall(List<LockId> keys) {
    return !select(Scope.class, it -> !(it instanceof Hold) && it.holdsAny(keys)).isEmpty();
  }

  static boolean isKept(LockId key) {
    return !holders(KeptLocks.class, key).isEmpty();
  }

  /**
   * Returns the leases that the thread already holds for any of the call's lock names.
   *
   * @throws ReentrantWaitException if it holds only the read lock of a name, and the call requests
   *     exclusive access
   */
  public static Map<String, Lease> find(LockedCall call) {
    Map<String, Lease> found = new HashMap<>();
    for (String name : call.names()) {
      ExplicitHolds.checkReentry(call.lockId(name), call.method().fenced() != null);
      Grant grant = find(call.lockId(name), call.method().exclusive());
      if (grant != null) {
        found.put(name, grant.lease());
      }
    }
    return found;
  }

  /** Like {@link #find(LockedCall)}, for one lock. */
  public static @Nullable Grant find(LockId key, boolean exclusive) {
    Scope holder = innermostHolder(key);
    Grant grant = holder == null ? null : holder.grants().get(key);
    if (grant != null && exclusive && !grant.exclusive()) {
      throw new ReentrantWaitException(
          "Lock '"
              + key.name()
              + "': this thread holds the read lock and would wait for itself to acquire the"
              + " write lock; use mode WRITE in the "
              + (isKept(key) ? "transaction's first call" : "outer method")
              + ", or writeLock() with getReadWriteLock",
          key.name(),
          key.client().store(),
          null);
    }
    return grant;
  }

  /** Refuses asynchronous work under a lock that the calling thread holds. */
  public static void refuseIfHeld(LockedCall call) {
    if (!find(call).isEmpty()) {
      throw new ReentrantWaitException(
          "%s: this thread holds '%s' already, and would release it before this method's"
                  .formatted(call.method().methodName(), call.name())
              + " asynchronous work completes",
          call.name(),
          call.client().store(),
          null);
    }
  }
}
