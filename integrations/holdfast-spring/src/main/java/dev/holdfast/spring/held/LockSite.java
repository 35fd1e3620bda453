package dev.holdfast.spring.held;

/**
 * The lock object and the stack of one call of {@code HoldfastLock}. It shows to which acquisition
 * an unlock belongs: the one with the same lock object. If that does not decide, as with a helper
 * that calls {@code getLock} each time, it is the one that shares more of its stack.
 */
public final class LockSite {
  private final Object lock;

  /** Its frames are decoded only after a failed reentry. */
  private final Throwable stack = new Throwable();

  /** Describes the call that is running. */
  public LockSite(Object lock) {
    this.lock = lock;
  }

  /** Whether this call belongs to {@code first} rather than to {@code second}. */
  @SuppressWarnings("ReferenceEquality") // The locks of one name are equal.
  boolean isCloserTo(LockSite first, LockSite second) {
    boolean usesFirst = lock == first.lock;
    boolean usesSecond = lock == second.lock;
    return usesFirst == usesSecond ? sharedFrames(first) > sharedFrames(second) : usesFirst;
  }

  /** Counts from the start of the thread, up to the first method or line that differs. */
  private int sharedFrames(LockSite other) {
    StackTraceElement[] own = stack.getStackTrace();
    StackTraceElement[] others = other.stack.getStackTrace();
    int shared = 0;
    while (shared < Math.min(own.length, others.length)
        && own[own.length - 1 - shared].equals(others[others.length - 1 - shared])) {
      shared++;
    }
    return shared;
  }
}
