package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The locks that the calling thread holds through {@code @Locked} methods, innermost first. */
public final class HeldLocks {

  private static final ThreadLocal<@Nullable Deque<Entry>> ENTRIES = new ThreadLocal<>();

  private record Entry(LockClient client, String name, boolean exclusive, Lease lease) {}

  private HeldLocks() {}

  /**
   * The innermost lease.
   *
   * @return the lease; empty if the thread holds none
   */
  public static Optional<Lease> current() {
    Deque<Entry> entries = ENTRIES.get();
    return entries == null ? Optional.empty() : Optional.of(entries.getFirst().lease());
  }

  static boolean isAnyHeld() {
    return ENTRIES.get() != null;
  }

  /**
   * Returns the lease if the thread already holds the lock, or else null.
   *
   * @throws dev.holdfast.ReentrantWaitException if it holds only the read lock and requests
   *     exclusive access
   */
  static @Nullable Lease find(LockClient client, String name, boolean exclusive) {
    Deque<Entry> entries = ENTRIES.get();
    if (entries == null) {
      return null;
    }
    Lease readLease = null;
    for (Entry entry : entries) {
      if (entry.client() == client && entry.name().equals(name)) {
        if (entry.exclusive() || !exclusive) {
          return entry.lease();
        }
        readLease = entry.lease();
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
    Deque<Entry> entries = ENTRIES.get();
    if (entries == null) {
      entries = new ArrayDeque<>(2);
      ENTRIES.set(entries);
    }
    entries.addFirst(new Entry(client, name, exclusive, lease));
  }

  static void pop() {
    Deque<Entry> entries = ENTRIES.get();
    if (entries != null) {
      entries.removeFirst();
      if (entries.isEmpty()) {
        ENTRIES.remove();
      }
    }
  }
}
