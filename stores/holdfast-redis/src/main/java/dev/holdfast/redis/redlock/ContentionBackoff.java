package dev.holdfast.redis.redlock;

import java.util.BitSet;
import java.util.concurrent.TimeUnit;

/**
 * Computes the delay before a contended request retries. Holdfast clients publish their releases,
 * so if the holder is a Holdfast client, the waiter needs a timer only for the key's expiry. Other
 * programs do not publish, so the waiter polls at a fraction of the key's remaining time.
 *
 * <p>A <i>round</i> is one attempt on all Redlock nodes. After a <i>split vote</i>, a round in
 * which no client won a quorum, the delay is a jittered exponential backoff.
 *
 * <p>Confined to its request's serial executor.
 */
final class ContentionBackoff {

  private static final long PARTIAL_RELEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long SPLIT_VOTE_DELAY_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(2);
  private static final int SPLIT_VOTE_DOUBLINGS_MAX = 6;
  private static final long POLL_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long POLL_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
  private static final int POLLS_PER_TTL = 8;
  private static final long EXPIRY_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  private final RedlockContext redlock;
  private final BitSet releasedNodes = new BitSet();
  private final long createdNanos;
  private long roundStartNanos;
  private int splitVotes;

  ContentionBackoff(RedlockContext redlock) {
    this.redlock = redlock;
    this.createdNanos = redlock.now();
  }

  void onRoundStart() {
    releasedNodes.clear();
    roundStartNanos = redlock.now();
  }

  /** Whether a non-waiting request still has time to retry after a split vote. */
  boolean mayRetrySplitVote() {
    return redlock.now() - createdNanos < redlock.options().nodeTimeout().toNanos();
  }

  /** Records a release on a node; returns whether a quorum of nodes has now reported one. */
  boolean onReleased(int node) {
    releasedNodes.set(node);
    return releasedNodes.cardinality() >= redlock.quorum();
  }

  /**
   * The retry delay when only some nodes, fewer than a quorum, have reported a release. The other
   * notifications may have been lost.
   */
  long partialReleaseDelayNanos() {
    return PARTIAL_RELEASE_NANOS;
  }

  /** The delay after a round that was lost or split. */
  long delayNanos(QuorumAcquire.Result.Contended result) {
    // More than a day counts as no expiry, which avoids overflow.
    long remainingNanos =
        result.millisLeft() > 86_400_000 ? Long.MAX_VALUE / 4 : result.millisLeft() * 1_000_000;
    if (redlock.quorum() == 1 && !releasedNodes.isEmpty()) {
      // A single node cannot split the vote: the key was released after the request, so retry now.
      return 0;
    }
    if (result.split() || !releasedNodes.isEmpty()) {
      long roundNanos = Math.max(SPLIT_VOTE_DELAY_NANOS_MIN, redlock.now() - roundStartNanos);
      long maxDelay = pollInterval(remainingNanos);
      long delay =
          Math.min(roundNanos << Math.min(splitVotes++, SPLIT_VOTE_DOUBLINGS_MAX), maxDelay);
      return redlock.jittered(delay);
    }
    splitVotes = 0;
    long untilExpiry = remainingNanos + redlock.jittered(EXPIRY_MARGIN_NANOS);
    return result.publishesRelease()
        ? untilExpiry
        : Math.min(untilExpiry, redlock.jittered(pollInterval(remainingNanos)));
  }

  private static long pollInterval(long remainingNanos) {
    return Math.max(POLL_NANOS_MIN, Math.min(POLL_NANOS_MAX, remainingNanos / POLLS_PER_TTL));
  }
}
