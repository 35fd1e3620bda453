package dev.holdfast.redis.redlock;

import dev.holdfast.spi.Serial;
import java.time.Duration;

/**
 * Schedules the retries of a contended request: immediately after a release notification, and
 * otherwise after a backoff.
 *
 * <p>Confined to its request's serial executor, except where noted.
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
   * Creates an idle scheduler.
   *
   * @param attempt starts a retry, which must call {@link #onAttemptStart}
   */
  RetryScheduler(RedlockContext redlock, Serial serial, String key, Runnable attempt) {
    this.redlock = redlock;
    this.serial = serial;
    this.key = key;
    this.attempt = attempt;
    this.timer = new SerialTimer(redlock, serial);
    this.backoff = new ContentionBackoff(redlock);
  }

  /** Called at the start of every attempt, scheduled or not. */
  void onAttemptStart() {
    cancelTimer();
    backoff.onRoundStart();
  }

  private void cancelTimer() {
    scheduled = false;
    timer.cancel();
  }

  /**
   * Whether a non-waiting request still has time to retry after a split vote, in which no client
   * won a quorum of the nodes.
   */
  boolean mayRetrySplitVote() {
    return backoff.mayRetrySplitVote();
  }

  /** Schedules the next attempt after a contended one. */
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

  /** Subscribes to release notifications. */
  void subscribe() {
    if (!subscribed) {
      subscribed = true;
      // One more attempt detects a release that preceded the subscription.
      redlock.subscribe(key, this).thenRun(() -> serial.run(this::retryNow));
    }
  }

  /** The lock was released on a node. May be called by any thread. */
  void onReleased(int node) {
    serial.run(() -> {
      boolean releasedOnQuorum = backoff.onReleased(node);
      if (scheduled && releasedOnQuorum) {
        retryNow();
      } else if (scheduled && scheduledNanos - redlock.now() > backoff.partialReleaseDelayNanos()) {
        schedule(backoff.partialReleaseDelayNanos());
      }
    });
  }

  /** Cancels the next attempt and unsubscribes. */
  void stop() {
    cancelTimer();
    if (subscribed) {
      subscribed = false;
      redlock.unsubscribe(key, this);
    }
  }
}
