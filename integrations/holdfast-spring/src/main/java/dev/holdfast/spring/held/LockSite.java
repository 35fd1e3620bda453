package dev.holdfast.spring.held;

import dev.holdfast.spring.support.Caller;

/**
 * The lock object and the stack of one call of {@code HoldfastLock}. It shows to which acquisition
 * an unlock belongs: the one with the same lock object. If that does not decide, as with a helper
 * that calls {@code getLock} each time, it is the one that shares more of its stack.
 */
final class LockSite {
  private final Object lock;

  /** Its frames are decoded only after a failed reentry. */
  private final Throwable stack = new Throwable();

  /** Describes the call that is running. */
  LockSite(Object lock) {
    this.lock = lock;
  }

  /** Whether this call belongs to {@code first} rather than to {@code second}. */
  @SuppressWarnings("ReferenceEquality") // The locks of one name are equal.
  boolean isCloserTo(LockSite first, LockSite second) {
    boolean usesFirst = lock == first.lock;
    boolean usesSecond = lock == second.lock;
    return usesFirst == usesSecond ? sharedFrames(first) > sharedFrames(second) : usesFirst;
  }

  private int sharedFrames(LockSite other) {
    return Caller.sharedFrames(stack, other.stack);
  }
}
