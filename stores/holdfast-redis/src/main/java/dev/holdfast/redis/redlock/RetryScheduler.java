package dev.holdfast.redis.redlock;

import dev.holdfast.spi.Serial;
import java.time.Duration;

/**
 * When a claim that others are in the way of tries again: as soon as it hears of a release, and
 * otherwise after a pause.
 *
 * <p>Confined to the serial of its claim, except where noted.
 */
final class RetryScheduler {

  private final RedlockContext redlock;
  private final Serial serial;
  private final String key;
  private final Runnable attempt;
  private final SerialTimer timer;
  private final ContentionBackoff backoff;
  private boolean scheduled;
  private long scheduledNanos;
  private boolean subscribed;

  /**
   * Plans nothing yet.
   *
   * @param attempt tries again; it says so by {@link #onAttemptStart}
   */
  RetryScheduler(RedlockContext redlock, Serial serial, String key, Runnable attempt) {
    this.redlock = redlock;
    this.serial = serial;
    this.key = key;
    this.attempt = attempt;
    this.timer = new SerialTimer(redlock, serial);
    this.backoff = new ContentionBackoff(redlock);
  }

  /** An attempt begins, planned or not. */
  void onAttemptStart() {
    cancelTimer();
    backoff.onRoundStart();
  }

  private void cancelTimer() {
    scheduled = false;
    timer.cancel();
  }

  /** Whether a request that may not wait for others can try once more where nobody has won. */
  boolean mayRetrySplitVote() {
    return backoff.mayRetrySplitVote();
  }

  /** Plans the next attempt behind one that others were in the way of. */
  void scheduleAfter(QuorumAcquire.Result.Contended result) {
    schedule(backoff.delayNanos(result));
  }

  private void schedule(long nanos) {
    scheduled = true;
    scheduledNanos = redlock.now() + nanos;
    timer.set(Duration.ofNanos(nanos), this::retryNow);
  }

  private void retryNow() {
    if (scheduled) {
      attempt.run();
    }
  }

  /** Hears of releases from now on. */
  void subscribe() {
    if (!subscribed) {
      subscribed = true;
      // What was freed before anybody listened is found by one more try.
      redlock.subscribe(key, this).thenRun(() -> serial.run(this::retryNow));
    }
  }

  /** The lock was freed on a node. May be called by any thread. */
  void onReleased(int node) {
    serial.run(
        () -> {
          boolean enough = backoff.onReleased(node);
          if (scheduled && enough) {
            retryNow();
          } else if (scheduled
              && scheduledNanos - redlock.now() > backoff.partialReleaseDelayNanos()) {
            schedule(backoff.partialReleaseDelayNanos());
          }
        });
  }

  /** There is no next attempt, and nothing to hear of. */
  void stop() {
    cancelTimer();
    if (subscribed) {
      subscribed = false;
      redlock.unsubscribe(key, this);
    }
  }
}
