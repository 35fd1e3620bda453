package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.ReentrantWaitException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The locks that the calling thread holds through running {@code @Locked} methods, innermost first.
 * Lookups also find the locks that are {@linkplain KeptLocks held until a transaction ends}.
 */
public final class HeldLocks {

  /** Identifies a lock, or the semaphore of the same name. */
  record LockId(LockClient client, String name, boolean permit) {}

  /** The lease of a single lock, and the mode in which it was acquired. */
  record Grant(Lease lease, boolean exclusive) {}

  /** A running call, its lease, and the grant of each of its names. */
  private record Hold(LockedMethod method, Lease lease, Map<LockId, Grant> grants) {}

  private static final ThreadLocal<@Nullable Deque<Hold>> HOLDS = new ThreadLocal<>();

  private HeldLocks() {}

  /**
   * The lease of the innermost running method that holds a lock, rather than a permit.
   *
   * @return the lease; empty if the thread holds none
   */
  public static Optional<Lease> current() {
    return holds().filter(hold -> !hold.method().usesPermits()).map(Hold::lease).findFirst();
  }

  private static Stream<Hold> holds() {
    return Stream.ofNullable(HOLDS.get()).flatMap(Deque::stream);
  }

  static boolean isAnyHeld() {
    return HOLDS.get() != null || KeptLocks.isAnyKept();
  }

  static boolean isHeldByRunningCall(LockId key) {
    return holds().anyMatch(hold -> hold.grants().containsKey(key));
  }

  /**
   * Whether a transaction can keep the lock until it ends. False if an asynchronous call holds the
   * lock, because that call releases it when its own work ends.
   */
  static boolean canBeKept(LockId key) {
    return holds()
        .noneMatch(it -> it.method().result() != ResultKind.VALUE && it.grants().containsKey(key));
  }

  /** Whether a running {@code @Locked(fenced = true)} method holds the lock. */
  static boolean isFenced(LockId key) {
    return holds().anyMatch(it -> it.method().fenced() != null && it.grants().containsKey(key));
  }

  /**
   * Returns the leases that the thread already holds for any of the call's lock names.
   *
   * @throws ReentrantWaitException if it holds only the read lock of a name, and the call requests
   *     exclusive access
   */
  static Map<String, Lease> find(LockedCall call) {
    if (!isAnyHeld()) {
      return Map.of();
    }
    Map<String, Lease> found = new HashMap<>();
    for (String name : call.names()) {
      Grant grant = find(call.lockId(name), call.method().exclusive());
      if (grant != null) {
        found.put(name, grant.lease());
      }
    }
    return found;
  }

  /** Like {@link #find(LockedCall)}, for one lock. */
  static @Nullable Grant find(LockId key, boolean exclusive) {
    Grant grant =
        holds()
            .map(hold -> hold.grants().get(key))
            .filter(Objects::nonNull)
            .findFirst()
            .orElseGet(() -> KeptLocks.find(key));
    if (grant != null && exclusive && !grant.exclusive()) {
      throw new ReentrantWaitException(
          "Lock '"
              + key.name()
              + "': this thread holds the read lock and would wait for itself to acquire the"
              + " write lock; use mode WRITE in the "
              + (KeptLocks.find(key) == null ? "outer method" : "transaction's first call"),
          key.name(),
          key.client().store(),
          null);
    }
    return grant;
  }

  /** Makes a call the innermost one, and returns the grant of each of its names. */
  static Map<LockId, Grant> push(LockedCall call, Lease lease, Map<String, Lease> members) {
    Map<LockId, Grant> grants = new HashMap<>();
    members.forEach(
        (name, member) -> {
          // Keep the original mode: a READ call may be reentering the thread's write lock.
          Grant reentered =
              call.reentered().containsKey(name) ? find(call.lockId(name), false) : null;
          grants.put(
              call.lockId(name),
              reentered == null ? new Grant(member, call.method().exclusive()) : reentered);
        });
    Deque<Hold> holds = HOLDS.get();
    if (holds == null) {
      holds = new ArrayDeque<>(2);
      HOLDS.set(holds);
    }
    holds.addFirst(new Hold(call.method(), lease, grants));
    return grants;
  }

  static void pop() {
    Deque<Hold> holds = HOLDS.get();
    if (holds != null) {
      holds.removeFirst();
      if (holds.isEmpty()) {
        HOLDS.remove();
      }
    }
  }
}
