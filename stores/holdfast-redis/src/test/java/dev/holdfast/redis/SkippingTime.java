package dev.holdfast.redis;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * System clocks with an offset that a test can increase instead of waiting. Timers are unaffected.
 */
public final class SkippingTime implements TimeSource {

  private final TimeSource system = new SystemTime();
  private final AtomicLong skippedNanos = new AtomicLong();

  public void skip(Duration time) {
    skippedNanos.addAndGet(time.toNanos());
  }

  @Override
  public long nanos() {
    return system.nanos() + skippedNanos.get();
  }

  @Override
  public long wallMillis() {
    return system.wallMillis() + skippedNanos.get() / 1_000_000;
  }
}
