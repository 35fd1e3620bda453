package dev.holdfast.verification.chaos.worker;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Stops a worker at a known point, so that a fault can be injected there. The main thread creates
 * and clears it. Inside a critical section, it stops only the first thread that arrives.
 */
public final class Breakpoint {

  /** Where the thread waits. */
  public enum Location {
    /** After the lease check and the read of the shared counter, before the counter is written. */
    BEFORE_WRITE,
    /** During the work, between lease checks. */
    WORKING,
    /** Between two requests. All threads stop, so none holds or awaits a lock. */
    IDLE
  }

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final String id;
  private final Location location;
  private final String lock;
  private final String fault;
  private final AtomicBoolean claimed = new AtomicBoolean();
  private final AtomicInteger idleThreads = new AtomicInteger();
  private volatile boolean cleared;

  /**
   * Parses the parent process's command {@code break ID LOCATION LOCK FAULT}. ID is echoed when the
   * breakpoint is reached, LOCK is the lock that the thread must hold, and FAULT names the fault
   * for the statistics.
   */
  Breakpoint(String command) {
    String[] fields = command.split(" ", -1);
    this.id = fields[1];
    this.location = Location.valueOf(fields[2]);
    this.lock = fields[3];
    this.fault = fields[4];
  }

  /** Returns true for the first thread that reaches the location while it holds the lock. */
  boolean tryClaim(Location reached, List<String> heldLocks) {
    return reached == location
        && heldLocks.contains(lock)
        && !cleared
        && claimed.compareAndSet(false, true);
  }

  void awaitCleared(long timeoutNanos) {
    long startNanos = System.nanoTime();
    while (!cleared && System.nanoTime() - startNanos < timeoutNanos) {
      // A pending interrupt would make this loop spin.
      boolean _ = Thread.interrupted();
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /** Counts the calling thread, and returns how many have stopped at {@link Location#IDLE}. */
  int addIdleThread() {
    return idleThreads.incrementAndGet();
  }

  Location location() {
    return location;
  }

  String id() {
    return id;
  }

  String fault() {
    return fault;
  }

  void clear() {
    cleared = true;
  }

  boolean isCleared() {
    return cleared;
  }
}
