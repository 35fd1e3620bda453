package dev.holdfast.memory.model;

import java.time.Instant;

/**
 * The time at which a command executes, on the store's clocks.
 *
 * @param nanos the monotonic clock, for deadlines
 * @param wallMillis the wall clock, for display and as a lower bound for the sequence numbers of
 *     grants
 */
public record Moment(long nanos, long wallMillis) {

  Instant wall() {
    return Instant.ofEpochMilli(wallMillis);
  }

  long wallMicros() {
    return Math.multiplyExact(wallMillis, 1_000L);
  }

  /** Nanoseconds until a deadline; zero or negative when it has passed. */
  long until(long deadlineNanos) {
    return deadlineNanos - nanos;
  }
}
