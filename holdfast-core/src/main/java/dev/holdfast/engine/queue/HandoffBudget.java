package dev.holdfast.engine.queue;

import dev.holdfast.spi.Grant;

/**
 * What is known of one grant that decides how long it may be handed round here: when it came, and
 * whether and since when others wait. Guarded by the queue.
 */
final class HandoffBudget {

  // Constant once granted, so leases read it without the mutex.
  private long sequence;
  private long grantedNanos;
  private boolean othersWait;
  private boolean waiterReported;
  private long othersSinceNanos;
  private short contendedHandoffs;

  /** The store has granted; what it says of others replaces what was assumed while waiting. */
  void begin(Grant given, long nowNanos) {
    sequence = given.sequence();
    grantedNanos = nowNanos;
    othersWait = false;
    // A notification can overtake the grant, and is not repeated before the waiter polls.
    if (given.othersWait() || waiterReported) {
      othersWait(nowNanos);
    }
  }

  long sequence() {
    return sequence;
  }

  /** Whether others wait or may wait. */
  boolean contended() {
    return othersWait;
  }

  /** Like {@link #contended}, but a lost connection alone does not count. */
  boolean waiterReported() {
    return waiterReported;
  }

  void othersWait(long nowNanos) {
    waiterReported = true;
    othersMayWait(nowNanos);
  }

  /** Others wait, or nobody knows any more whether they do. */
  void othersMayWait(long nowNanos) {
    if (!othersWait) {
      othersWait = true;
      othersSinceNanos = nowNanos;
      contendedHandoffs = 0;
    }
  }

  boolean allows(int handoffs, long nowNanos, long ttlNanos) {
    return HandoffPolicy.allows(
        handoffs,
        contendedHandoffs,
        nowNanos - grantedNanos,
        othersWait,
        nowNanos - othersSinceNanos,
        ttlNanos);
  }

  void count() {
    if (othersWait) {
      contendedHandoffs++;
    }
  }
}
