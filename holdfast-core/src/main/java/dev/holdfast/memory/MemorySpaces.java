package dev.holdfast.memory;

import dev.holdfast.spi.TimeSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The spaces of this JVM by name. A space lasts while somebody uses it, and after that while a
 * session or a minimum hold lives in it: a client that vanished without closing its session still
 * holds its locks.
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
