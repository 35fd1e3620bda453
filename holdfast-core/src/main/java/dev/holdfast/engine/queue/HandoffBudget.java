package dev.holdfast.engine.queue;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.Token;
import java.util.concurrent.TimeUnit;

/**
 * Limits how often one grant from the store is handed off between threads of this client, so that
 * other clients do not starve. Guarded by the queue's mutex.
 *
 * <p>While another client waits or may be waiting, at most 16 handoffs are allowed, within 20 ms of
 * the grant or of detecting the contention, whichever is later. Otherwise, up to {@link
 * Token#HANDOFFS_MAX} handoffs are allowed, within a third of the session TTL after the grant.
 */
final class HandoffBudget {

  private static final int CONTENDED_HANDOFFS_MAX = 16;
  private static final long CONTENDED_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

  // The grant's sequence number, from which fencing tokens are derived. Constant once granted, so
  // leases read it without the mutex.
  private long sequence;
  // When the current time limit started: at the grant, or when contention was detected.
  private long sinceNanos;
  private boolean contended;
  private boolean waiterReported;
  private short contendedHandoffs;

  /**
   * Starts the budget at a grant. The grant's contention flag replaces any contention that was
   * assumed because of a disconnect.
   */
  void begin(Grant grant, long nowNanos) {
    sequence = grant.sequence();
    sinceNanos = nowNanos;
    contended = false;
    // A notification about a waiting client can arrive before the grant, and is not repeated until
    // that client polls. So waiterReported is not reset here.
    if (grant.othersWait() || waiterReported) {
      onWaiterReported(nowNanos);
    }
  }

  long sequence() {
    return sequence;
  }

  /** Whether other clients are waiting or may be waiting. */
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

  /**
   * Switches to the contended limit, because other clients are waiting or a notification about them
   * may have been lost.
   */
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
