package dev.holdfast.verification.chaos.worker;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps one thread inside its critical section, so that the run can aim a fault at it. The main
 * thread creates and clears it; the worker threads compete for it.
 */
public final class Breakpoint {

  /** Where the thread stays. */
  public enum Place {
    /** After the validity check and the guarded read, before the guarded write. */
    BEFORE_WRITE,
    /** At work, checking its lease between steps. */
    WORKING
  }

  private final String id;
  private final Place place;
  private final String lock;
  private final String fault;
  private final AtomicBoolean taken = new AtomicBoolean();
  private volatile boolean cleared;

  /** Parses {@code break ID PLACE LOCK FAULT}. */
  Breakpoint(String command) {
    String[] words = command.split(" ", -1);
    this.id = words[1];
    this.place = Place.valueOf(words[2]);
    this.lock = words[3];
    this.fault = words[4];
  }

  /** Returns true for the first thread that reaches the place while it holds the lock. */
  boolean take(Place reached, List<String> held) {
    return reached == place && held.contains(lock) && !cleared && taken.compareAndSet(false, true);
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
