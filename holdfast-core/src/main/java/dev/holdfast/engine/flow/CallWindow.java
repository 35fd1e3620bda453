package dev.holdfast.engine.flow;

import java.time.Duration;

/**
 * The adaptive limit on calls in flight. A renewal waits behind those calls in the connection and
 * in the store, so the window keeps their latency well below the renewal's timeout. Guarded by its
 * queue.
 */
final class CallWindow {

  static final int SIZE_MIN = 16;
  static final int SIZE_INITIAL = 64;
  static final int SIZE_MAX = 512;

  private final long targetNanos;
  private double size = SIZE_INITIAL;

  CallWindow(Duration commandTimeout, Duration ttl) {
    this.targetNanos = Math.min(commandTimeout.toNanos(), ttl.toNanos() / 6) / 4;
  }

  int size() {
    return (int) size;
  }

  /**
   * Adapts to a call that has ended.
   *
   * @param inFlight the calls in flight when it was sent, itself included
   */
  void adapt(int inFlight, long latencyNanos, boolean responded) {
    if (latencyNanos > targetNanos) {
      // Little's law: this many calls would have taken the target time.
      double sizeAtTarget = (double) inFlight * targetNanos / latencyNanos;
      size = Math.max(SIZE_MIN, Math.min(size, sizeAtTarget));
    } else if (responded && 2 * inFlight >= size) {
      // Doubles with each round trip, or grows by an eighth if that could overshoot the target.
      size = Math.min(SIZE_MAX, size + (latencyNanos <= targetNanos / 2 ? 1 : 0.125));
    }
  }
}
