package dev.holdfast.testing.proxy;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A one-shot fault that is triggered by a matching message.
 *
 * <pre>
 *  armed --message matches--> triggered
 *  armed --disarm--> disarmed        (triggered --disarm--> no effect)
 * </pre>
 */
public final class FaultTrap {

  /** The fault that a trap injects. */
  enum Action {
    DROP_REQUEST,
    DROP_REPLY,
    DROP_PUSH,
    HOLD_REQUEST,
    CUT_AFTER_REQUEST
  }

  private final Action action;
  private final MessageMatcher matcher;
  private final AfterDrop afterDrop;
  private final CountDownLatch triggered = new CountDownLatch(1);

  /** Guarded by the lock of {@link ArmedTraps}. */
  private int matchesUntilTrigger;

  FaultTrap(Action action, MessageMatcher matcher, AfterDrop afterDrop) {
    this.action = action;
    this.matcher = matcher;
    this.afterDrop = afterDrop;
    this.matchesUntilTrigger = matcher.nth();
  }

  Action action() {
    return action;
  }

  AfterDrop afterDrop() {
    return afterDrop;
  }

  /**
   * Counts a message, and returns whether the trap has seen enough matching messages to trigger.
   * Called with the lock of {@link ArmedTraps} held.
   */
  boolean countMessage(@Nullable ProxiedRequest request) {
    if (request != null && !matcher.filter().test(request)) {
      return false;
    }
    // The count may become negative. If two traps reach zero on the same message, only the first
    // is triggered, and the other is triggered by a later match.
    matchesUntilTrigger--;
    return matchesUntilTrigger <= 0;
  }

  void markTriggered() {
    triggered.countDown();
  }

  /** Whether the fault has been injected. */
  public boolean isTriggered() {
    return triggered.getCount() == 0;
  }

  /**
   * Waits until the fault has been injected.
   *
   * @throws AssertionError on timeout
   */
  public void awaitTriggered(Duration timeout) {
    try {
      if (!triggered.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new AssertionError("Timed out after waiting " + timeout + " for " + this);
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
