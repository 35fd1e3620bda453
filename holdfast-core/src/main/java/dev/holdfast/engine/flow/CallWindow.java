package dev.holdfast.engine.flow;

import java.time.Duration;

/**
 * The adaptive limit on store calls in flight. A session renewal waits behind those calls in the
 * connection and in the store, so the limit keeps their latency well below the renewal's timeout.
 * Guarded by the mutex of its {@link CallQueue}.
 */
final class CallWindow {

  static final int SIZE_MIN = 16;
  static final int SIZE_INITIAL = 64;
  static final int SIZE_MAX = 512;

  private final long targetLatencyNanos;
  private double size = SIZE_INITIAL;

  CallWindow(Duration commandTimeout, Duration ttl) {
    this.targetLatencyNanos = Math.min(commandTimeout.toNanos(), ttl.toNanos() / 6) / 4;
  }

  int size() {
    return (int) size;
  }

  /**
   * Adjusts the limit to the latency of a call that has ended.
   *
   * @param inFlight the calls in flight when it was sent, itself included
   */
  void adapt(int inFlight, long latencyNanos, boolean responded) {
    if (latencyNanos > targetLatencyNanos) {
      // By Little's law, this number of calls in flight would have met the target latency.
      double sizeAtTarget = (double) inFlight * targetLatencyNanos / latencyNanos;
      size = Math.max(SIZE_MIN, Math.min(size, sizeAtTarget));
    } else if (responded && 2 * inFlight >= size) {
      // The window doubles per round trip, or grows by an eighth if doubling could overshoot the
      // target latency.
      size = Math.min(SIZE_MAX, size + (latencyNanos <= targetLatencyNanos / 2 ? 1 : 0.125));
    }
  }
}
