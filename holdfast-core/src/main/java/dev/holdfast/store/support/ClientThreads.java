package dev.holdfast.store.support;

import dev.holdfast.spi.TimeSource;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * The threads of one client and its stores, whose end {@code close()} awaits. A servlet container
 * reports any thread that outlives its application. Thread-safe.
 */
public final class ClientThreads {

  // Guarded by itself. Weak, so that threads disappear once they have ended.
  private final Set<Thread> threads = Collections.newSetFromMap(new WeakHashMap<>());

  /** Creates an empty set. */
  public ClientThreads() {}

  /** Adds a thread, before it is started, and returns it. */
  public Thread add(Thread thread) {
    synchronized (threads) {
      threads.add(thread);
    }
    return thread;
  }

  /** Returns a factory that adds the threads of another. */
  public ThreadFactory adding(ThreadFactory factory) {
    return task -> add(factory.newThread(task));
  }

  /**
   * Waits until all threads except the calling one have ended, or until the deadline. The interrupt
   * status is preserved.
   */
  public void awaitEnd(long deadlineNanos, TimeSource time) {
    boolean interrupted = false;
    // An ending thread may start another, for example to close a connection.
    for (List<Thread> alive = othersAlive();
        !alive.isEmpty() && deadlineNanos - time.nanos() > 0;
        alive = othersAlive()) {
      try {
        for (Thread thread : alive) {
          TimeUnit.NANOSECONDS.timedJoin(thread, deadlineNanos - time.nanos());
        }
      } catch (InterruptedException interrupt) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  List<Thread> othersAlive() {
    synchronized (threads) {
      return threads.stream()
          .filter(thread -> thread.isAlive() && !thread.equals(Thread.currentThread()))
          .toList();
    }
  }
}
