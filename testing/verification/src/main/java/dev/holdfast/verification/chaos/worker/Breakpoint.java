package dev.holdfast.verification.chaos.worker;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps one thread inside its critical section, so that a fault can be injected at that point. The
 * main thread creates and clears it; the worker threads compete for it.
 */
public final class Breakpoint {

  /** Where the thread waits. */
  public enum Location {
    /** After the lease check and the read of the shared counter, before the counter is written. */
    BEFORE_WRITE,
    /** During the work, between lease checks. */
    WORKING
  }

  private final String id;
  private final Location location;
  private final String lock;
  private final String fault;
  private final AtomicBoolean claimed = new AtomicBoolean();
  private volatile boolean cleared;

  /**
   * Parses the parent process's command {@code break ID LOCATION LOCK FAULT}. ID is echoed when a
   * thread arrives, LOCK is the lock that the thread must hold, and FAULT names the fault for the
   * statistics.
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
