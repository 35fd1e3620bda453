package dev.holdfast.testing.proxy;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A fault that waits for its message and strikes once.
 *
 * <pre>
 *   armed --message matches--> sprung
 *   armed --disarm--> disarmed        (sprung --disarm--> no effect)
 * </pre>
 */
public final class FaultTrap {

  /** What a trap does. */
  enum Action {
    DROP_REQUEST,
    DROP_REPLY,
    DROP_PUSH,
    HOLD_REQUEST,
    CUT_AFTER_REQUEST
  }

  private final Action action;
  private final MessageMatcher matcher;
  private final AfterDrop after;
  private final CountDownLatch triggered = new CountDownLatch(1);

  /** Guarded by the lock of {@link ArmedTraps}. */
  private int remaining;

  FaultTrap(Action action, MessageMatcher matcher, AfterDrop after) {
    this.action = action;
    this.matcher = matcher;
    this.after = after;
    this.remaining = matcher.nth();
  }

  Action action() {
    return action;
  }

  AfterDrop after() {
    return after;
  }

  /**
   * Counts a message. Called with the lock of {@link ArmedTraps}. Returns whether it is the one.
   */
  boolean countMessage(@Nullable ProxiedRequest request) {
    if (request != null && !matcher.filter().test(request)) {
      return false;
    }
    // Below zero when another trap struck at the message that was this one's turn.
    remaining--;
    return remaining <= 0;
  }

  void markTriggered() {
    triggered.countDown();
  }

  /**
   * Whether the fault has struck.
   *
   * @return true from then on
   */
  public boolean isTriggered() {
    return triggered.getCount() == 0;
  }

  /**
   * Waits until the fault has struck.
   *
   * @param timeout how long at most
   * @throws AssertionError if its message did not come
   */
  public void awaitTriggered(Duration timeout) {
    try {
      if (!triggered.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new AssertionError("Waited in vain for " + timeout + " for " + this);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("Interrupted while waiting for " + this, e);
    }
  }

  @Override
  public String toString() {
    return action + " at " + matcher;
  }
}
