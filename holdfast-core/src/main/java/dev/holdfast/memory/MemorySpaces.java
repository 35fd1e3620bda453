package dev.holdfast.memory;

import dev.holdfast.spi.TimeSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The registry of this JVM's in-memory stores, by name. A store's state is kept while a client or
 * test view uses it, a session is alive, or a lock is within its minimum hold time. A client that
 * vanished without closing its session therefore still holds its locks.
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
    return !space.hasUsers()
        && space.execute(command -> command.model().sessions(command.now())).isEmpty()
        && space.execute(command -> command.model().locks(command.now())).isEmpty();
  }
}
