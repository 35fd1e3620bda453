package dev.holdfast.tck.arena;

import dev.holdfast.tck.Capability;
import dev.holdfast.tck.StoreUnderTest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;

/**
 * Lends each running test a store of its own, so that it may inspect and damage all of it. A suite
 * that runs sequentially starts exactly one.
 *
 * <p>Called by JUnit's worker threads. The monitor guards {@code idle}, {@code borrowed} and {@code
 * threads}; stores start outside it.
 */
final class StorePool implements AutoCloseable {

  private final String className;
  private final Set<Capability> capabilities;
  private final Deque<StoreUnderTest> idle = new ArrayDeque<>();
  private final ThreadsCheck threads = new ThreadsCheck();
  private int borrowed;

  StorePool(String className) {
    this.className = className;
    StoreUnderTest first = start(className);
    this.capabilities = first.capabilities();
    idle.push(first);
  }

  Set<Capability> capabilities() {
    return capabilities;
  }

  StoreUnderTest borrow() {
    synchronized (this) {
      if (borrowed++ == 0) {
        threads.reset();
      }
      if (!idle.isEmpty()) {
        return idle.pop();
      }
    }
    return start(className);
  }

  /**
   * Returns a store to the pool.
   *
   * @return the library threads that must now end. Threads cannot be attributed to one of several
   *     running tests, so the last of them to finish answers for all.
   */
  synchronized List<Thread> release(StoreUnderTest store) {
    idle.push(store);
    return --borrowed == 0 ? threads.startedSinceReset() : List.of();
  }

  @Override
  public synchronized void close() {
    idle.forEach(StoreUnderTest::close);
  }

  private static StoreUnderTest start(String className) {
    try {
      return Class.forName(className)
          .asSubclass(StoreUnderTest.class)
          .getConstructor()
          .newInstance();
    } catch (ReflectiveOperationException | ClassCastException failed) {
      throw new IllegalStateException("Cannot start the store under test " + className, failed);
    }
  }
}
