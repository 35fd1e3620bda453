package dev.holdfast.micrometer;

import dev.holdfast.ClientStatus;
import dev.holdfast.LockClient;
import io.micrometer.core.instrument.Clock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The client's status for all gauges of one scrape, so that it is taken once and not by each. */
final class StatusCache {

  private static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record Sample(ClientStatus status, long atNanos) {}

  private final LockClient client;
  private final Clock clock;
  // Written by whoever finds it too old; two that cross take it twice, which harms nobody.
  private volatile @Nullable Sample last;

  StatusCache(LockClient client, Clock clock) {
    this.client = client;
    this.clock = clock;
  }

  ClientStatus get() {
    long nowNanos = clock.monotonicTime();
    Sample sample = last;
    if (sample == null || nowNanos - sample.atNanos() > MAX_AGE_NANOS) {
      sample = new Sample(client.status(), nowNanos);
      last = sample;
    }
    return sample.status();
  }
}
