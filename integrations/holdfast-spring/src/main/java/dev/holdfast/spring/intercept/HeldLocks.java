package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.ReentrantWaitException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The locks that the calling thread holds through {@code @Locked} methods, innermost first. */
public final class HeldLocks {

  private static final ThreadLocal<@Nullable Deque<Hold>> HOLDS = new ThreadLocal<>();

  /** A running call, its lease, and the lease of each of its names. */
  private record Hold(LockedCall call, Lease lease, Map<String, Lease> members) {}

  private HeldLocks() {}

  /**
   * The innermost lease of a lock.
   *
   * @return the lease; empty if the thread holds none
   */
  public static Optional<Lease> current() {
    return Stream.ofNullable(HOLDS.get())
        .flatMap(Deque::stream)
        .filter(hold -> !hold.call().method().usesPermits())
        .map(Hold::lease)
        .findFirst();
  }

  static boolean isAnyHeld() {
    return HOLDS.get() != null;
  }

  /**
   * Returns the leases of those of the call's names that the thread already holds.
   *
   * @throws ReentrantWaitException if it holds only the read lock of a name, and the call requests
   *     exclusive access
   */
  static Map<String, Lease> find(LockedCall call) {
    Deque<Hold> holds = HOLDS.get();
    if (holds == null) {
      return Map.of();
    }
    Map<String, Lease> found = new HashMap<>();
    for (String name : call.names()) {
      Lease lease = find(holds, call, name);
      if (lease != null) {
        found.put(name, lease);
      }
    }
    return found;
  }

  private static @Nullable Lease find(Deque<Hold> holds, LockedCall call, String name) {
    boolean holdsReadLock = false;
    for (Hold hold : holds) {
      LockedMethod outer = hold.call().method();
      Lease lease = hold.members().get(name);
      if (lease != null
          && hold.call().client() == call.client()
          && outer.usesPermits() == call.method().usesPermits()) {
        if (outer.exclusive() || !call.method().exclusive()) {
          return lease;
        }
        holdsReadLock = true;
      }
    }
    if (holdsReadLock) {
      throw new ReentrantWaitException(
          "Lock '"
              + name
              + "': this thread holds the read lock and would wait for itself to acquire the"
              + " write lock; use mode WRITE in the outer method",
          name,
          call.client().store(),
          null);
    }
    return null;
  }

  static void push(LockedCall call, Lease lease, Map<String, Lease> members) {
    Deque<Hold> holds = HOLDS.get();
    if (holds == null) {
      holds = new ArrayDeque<>(2);
      HOLDS.set(holds);
    }
    holds.addFirst(new Hold(call, lease, members));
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
