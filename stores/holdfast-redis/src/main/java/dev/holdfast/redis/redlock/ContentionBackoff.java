package dev.holdfast.redis.redlock;

import java.util.BitSet;
import java.util.concurrent.TimeUnit;

/**
 * When a claim tries again. A release of ours is told of by each node, so that nothing needs to be
 * tried before; a release of others is not, so that tries follow what the key has left. Where
 * nobody may have won, they follow at once, by chance, and ever less often.
 *
 * <p>Confined to its claim.
 */
final class ContentionBackoff {

  private static final long PARTIAL_RELEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long SPLIT_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(2);
  private static final int SPLIT_DOUBLINGS_MAX = 6;
  private static final long POLL_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long POLL_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
  private static final int POLLS_PER_TTL = 8;
  private static final long EXPIRY_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  private final RedlockContext redlock;
  private final BitSet releasedNodes = new BitSet();
  private final long createdNanos;
  private long roundStartNanos;
  private int splits;

  ContentionBackoff(RedlockContext redlock) {
    this.redlock = redlock;
    this.createdNanos = redlock.now();
  }

  /** A round begins. */
  void onRoundStart() {
    releasedNodes.clear();
    roundStartNanos = redlock.now();
  }

  /** Whether a request that may not wait for others can try once more where nobody has won. */
  boolean mayRetrySplitVote() {
    return redlock.now() - createdNanos < redlock.options().nodeTimeout().toNanos();
  }

  /** A node was freed; returns whether so many are that somebody can win. */
  boolean onReleased(int node) {
    releasedNodes.set(node);
    return releasedNodes.cardinality() >= redlock.quorum();
  }

  /** When to try although too few nodes have told of a release: messages may be lost. */
  long partialReleaseDelayNanos() {
    return PARTIAL_RELEASE_NANOS;
  }

  /** How long to wait after a round that others have won, or nobody. */
  long delayNanos(QuorumAcquire.Result.Contended result) {
    long remainingNanos =
        result.millisLeft() > 86_400_000 ? Long.MAX_VALUE / 4 : result.millisLeft() * 1_000_000;
    if (redlock.quorum() == 1 && !releasedNodes.isEmpty()) {
      // Of one node nobody can have a part: it was freed since it was asked, or taken again.
      return 0;
    }
    if (result.split() || !releasedNodes.isEmpty()) {
      long roundNanos = Math.max(SPLIT_NANOS_MIN, redlock.now() - roundStartNanos);
      long maxDelay = pollInterval(remainingNanos);
      long delay = Math.min(roundNanos << Math.min(splits++, SPLIT_DOUBLINGS_MAX), maxDelay);
      return redlock.jittered(delay);
    }
    splits = 0;
    long untilExpiry = remainingNanos + redlock.jittered(EXPIRY_MARGIN_NANOS);
    return result.published()
        ? untilExpiry
        : Math.min(untilExpiry, redlock.jittered(pollInterval(remainingNanos)));
  }

  private static long pollInterval(long remainingNanos) {
    return Math.max(POLL_NANOS_MIN, Math.min(POLL_NANOS_MAX, remainingNanos / POLLS_PER_TTL));
  }
}
