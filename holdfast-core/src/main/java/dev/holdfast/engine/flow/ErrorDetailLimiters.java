package dev.holdfast.engine.flow;

import dev.holdfast.LockView;
import dev.holdfast.spi.QueueHead;

/**
 * A client's rate limiters for store reads whose only purpose is to add detail to an exception.
 *
 * @param heads limits reads of a lock's first holders and waiters
 * @param views limits the more expensive reads of all its holders and waiters
 */
public record ErrorDetailLimiters(
    RateLimitedReads<QueueHead> heads, RateLimitedReads<LockView> views) {

  public ErrorDetailLimiters() {
    this(
        new RateLimitedReads<>(/* perKeyMax= */ 4, /* totalMax= */ 64),
        new RateLimitedReads<>(/* perKeyMax= */ 1, /* totalMax= */ 4));
  }
}
