package dev.holdfast.spring.integration;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which threads own which locks of one {@link HoldfastLockRegistry}, with one {@link Hold}
 * per thread and lock name. Includes lost locks that have not been unlocked.
 */
final class Holds {

  private final Map<Owner, Hold> holds = new ConcurrentHashMap<>();

  /** Threads are compared by identity. */
  private record Owner(Thread thread, String name) {}

  private static Owner currentOwner(String name) {
    return new Owner(Thread.currentThread(), name);
  }

  /** The calling thread's hold; null if it has none. */
  @Nullable Hold find(String name) {
    return holds.get(currentOwner(name));
  }

  /** Returns the calling thread's hold, or throws if it has none. */
  Hold requireOwned(String name) {
    Hold hold = find(name);
    if (hold == null) {
      throw new IllegalStateException(
          "Thread " + Thread.currentThread().getName() + " does not own the lock '" + name + "'");
    }
    return hold;
  }

  void begin(String name, Hold hold) {
    holds.put(currentOwner(name), hold);
  }

  void end(String name) {
    holds.computeIfPresent(currentOwner(name), (owner, hold) -> hold.previous());
  }

  void removeEnded(long ageMillis) {
    long ageNanos = TimeUnit.MILLISECONDS.toNanos(ageMillis);
    holds.values().removeIf(hold -> hold.hasEnded() && hold.ageNanos() >= ageNanos);
  }
}
