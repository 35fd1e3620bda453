package dev.holdfast.verification.nightly;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicLong;

/** A clock that stands at the time that the test has set, and counts how often it is read. */
final class SetClock extends Clock {

  private final AtomicLong reads = new AtomicLong();
  private volatile Instant now = Instant.EPOCH;

  void set(Instant time) {
    now = time;
  }

  long reads() {
    return reads.get();
  }

  @Override
  public Instant instant() {
    reads.incrementAndGet();
    return now;
  }

  @Override
  public ZoneId getZone() {
    return ZoneOffset.UTC;
  }

  @Override
  public Clock withZone(ZoneId zone) {
    throw new UnsupportedOperationException();
  }
}
