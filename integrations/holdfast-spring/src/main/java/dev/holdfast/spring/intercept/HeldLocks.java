package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The locks that the calling thread holds through {@code @Locked} methods, innermost first. */
public final class HeldLocks {

  private static final ThreadLocal<@Nullable Deque<HeldLock>> HELD_LOCKS = new ThreadLocal<>();

  private record HeldLock(LockClient client, String name, boolean exclusive, Lease lease) {}

  private HeldLocks() {}

  /**
   * The innermost lease.
   *
   * @return the lease; empty if the thread holds none
   */
  public static Optional<Lease> current() {
    Deque<HeldLock> heldLocks = HELD_LOCKS.get();
    return heldLocks == null ? Optional.empty() : Optional.of(heldLocks.getFirst().lease());
  }

  static boolean isAnyHeld() {
    return HELD_LOCKS.get() != null;
  }

  /**
   * Returns the lease if the thread already holds the lock, or else null.
   *
   * @throws dev.holdfast.ReentrantWaitException if it holds only the read lock and requests
   *     exclusive access
   */
  static @Nullable Lease find(LockClient client, String name, boolean exclusive) {
    Deque<HeldLock> heldLocks = HELD_LOCKS.get();
    if (heldLocks == null) {
      return null;
    }
    Lease readLease = null;
    for (HeldLock heldLock : heldLocks) {
      if (heldLock.client() == client && heldLock.name().equals(name)) {
        if (heldLock.exclusive() || !exclusive) {
          return heldLock.lease();
        }
        readLease = heldLock.lease();
      }
    }
    if (readLease != null) {
      throw new dev.holdfast.ReentrantWaitException(
          "Lock '"
              + name
              + "': this thread holds the read lock and would wait for itself to acquire the"
              + " write lock; use mode WRITE in the outer method",
          name,
          client.store(),
          null);
    }
    return null;
  }

  static void push(LockClient client, String name, boolean exclusive, Lease lease) {
    Deque<HeldLock> heldLocks = HELD_LOCKS.get();
    if (heldLocks == null) {
      heldLocks = new ArrayDeque<>(2);
      HELD_LOCKS.set(heldLocks);
    }
    heldLocks.addFirst(new HeldLock(client, name, exclusive, lease));
  }

  static void pop() {
    Deque<HeldLock> heldLocks = HELD_LOCKS.get();
    if (heldLocks != null) {
      heldLocks.removeFirst();
      if (heldLocks.isEmpty()) {
        HELD_LOCKS.remove();
      }
    }
  }
}
