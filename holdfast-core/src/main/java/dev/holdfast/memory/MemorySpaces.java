package dev.holdfast.memory;

import dev.holdfast.spi.TimeSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The registry of this JVM's in-memory stores, by name. An entry is kept while it has users, live
 * sessions or minimum holds: a client that vanished without closing its session still holds its
 * locks.
 */
final class MemorySpaces {

  private static final ReentrantLock MUTEX = new ReentrantLock();
  private static final Map<String, MemorySpace> SPACES = new HashMap<>();

  private MemorySpaces() {}

  static MemorySpace retain(String name, TimeSource time) {
    MUTEX.lock();
    try {
      SPACES.values().removeIf(MemorySpaces::isAbandoned);
      MemorySpace space = SPACES.computeIfAbsent(name, n -> new MemorySpace(time));
      space.adjustUsers(1);
      return space;
    } finally {
      MUTEX.unlock();
    }
  }

  static void release(MemorySpace space) {
    MUTEX.lock();
    try {
      space.adjustUsers(-1);
      SPACES.values().removeIf(MemorySpaces::isAbandoned);
    } finally {
      MUTEX.unlock();
    }
  }

  private static boolean isAbandoned(MemorySpace space) {
    return space.adjustUsers(0) == 0
        && space.execute(command -> command.model().sessions(command.now())).isEmpty()
        && space.execute(command -> command.model().locks(command.now())).isEmpty();
  }
}
