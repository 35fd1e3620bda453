package dev.holdfast.engine.queue;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.Token;
import java.util.concurrent.TimeUnit;

/**
 * Limits the local handoffs of one grant. Guarded by the queue.
 *
 * <p>While another client waits or may wait: at most 16 handoffs, and none later than 20 ms after
 * that became known or after the grant, whichever is later. Otherwise: as many as the token can
 * number, and none later than a third of the TTL after the grant.
 */
final class HandoffBudget {

  private static final int CONTENDED_HANDOFFS_MAX = 16;
  private static final long CONTENDED_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

  // Constant once granted, so leases read it without the mutex.
  private long sequence;
  // When the current limit began: at the grant, or when others began to wait.
  private long sinceNanos;
  private boolean contended;
  private boolean waiterReported;
  private short contendedHandoffs;

  /**
   * Starts the budget at a grant. The grant's contention flag replaces what was assumed while
   * waiting.
   */
  void begin(Grant grant, long nowNanos) {
    sequence = grant.sequence();
    sinceNanos = nowNanos;
    contended = false;
    // A notification can overtake the grant, and is not repeated before the waiter polls.
    if (grant.othersWait() || waiterReported) {
      onWaiterReported(nowNanos);
    }
  }

  long sequence() {
    return sequence;
  }

  /** Whether others wait or may wait. */
  boolean contended() {
    return contended;
  }

  /** Like {@link #contended}, but a lost connection alone does not count. */
  boolean waiterReported() {
    return waiterReported;
  }

  void onWaiterReported(long nowNanos) {
    waiterReported = true;
    onPossibleContention(nowNanos);
  }

  /** Starts the contended limit, because others wait or their notification may have been lost. */
  void onPossibleContention(long nowNanos) {
    if (!contended) {
      contended = true;
      sinceNanos = nowNanos;
      contendedHandoffs = 0;
    }
  }

  boolean allows(int handoffs, long nowNanos, long ttlNanos) {
    if (handoffs >= Token.HANDOFFS_MAX) {
      return false;
    }
    long elapsedNanos = nowNanos - sinceNanos;
    return contended
        ? contendedHandoffs < CONTENDED_HANDOFFS_MAX && elapsedNanos < CONTENDED_NANOS_MAX
        : elapsedNanos < ttlNanos / 3;
  }

  void recordHandoff() {
    if (contended) {
      contendedHandoffs++;
    }
  }
}
