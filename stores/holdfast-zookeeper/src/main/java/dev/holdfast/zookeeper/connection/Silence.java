package dev.holdfast.zookeeper.connection;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Tracks how long a server has been silent. After two thirds of the session timeout, the Apache
 * client gives up the connection by itself.
 *
 * <p>Replies are recorded by the client's event thread, and timeouts by the timer thread. A race
 * between them can only add or omit one diagnostic connection.
 */
final class Silence {

  /** Covers the Apache client's pauses before it reconnects. */
  private static final long RECONNECT_NANOS = Duration.ofSeconds(2).toNanos();

  /** Those of the socket, the session's handshake and a renewal. */
  private static final int RECONNECT_ROUND_TRIPS = 3;

  private final LongSupplier clock;
  private volatile long heardNanos;
  private volatile boolean unanswered;

  Silence(LongSupplier clock) {
    this.clock = clock;
    heardNanos = clock.getAsLong();
  }

  void onActivity() {
    heardNanos = clock.getAsLong();
    unanswered = false;
  }

  void onUnanswered() {
    unanswered = true;
  }

  /**
   * Whether the Apache client would replace a dead connection soon enough to keep the leases.
   *
   * @param provenNanos the time from which the leases count the session timeout
   */
  boolean endsInTime(Duration sessionTimeout, long provenNanos, long roundTripNanos) {
    long timeoutNanos = sessionTimeout.toNanos();
    long endNanos = heardNanos + timeoutNanos * 2 / 3;
    // The leases' safety margin is at most a sixteenth of the timeout.
    long expiryNanos = provenNanos + timeoutNanos - timeoutNanos / 16;
    long neededNanos = RECONNECT_NANOS + RECONNECT_ROUND_TRIPS * roundTripNanos;
    // A connection that outlasts this end has had a reply that is not reported, as to a ping.
    return endNanos - clock.getAsLong() > 0 && expiryNanos - endNanos >= neededNanos;
  }

  /** Whether the silence is long enough to be the reason for a lost connection. */
  boolean explainsLoss(Duration sessionTimeout) {
    // Less than two thirds, because the event thread learns of a reply after the send thread.
    return unanswered && clock.getAsLong() - heardNanos >= sessionTimeout.toNanos() * 3 / 5;
  }
}
