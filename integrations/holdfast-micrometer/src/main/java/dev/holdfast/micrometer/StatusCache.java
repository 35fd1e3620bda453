package dev.holdfast.micrometer;

import dev.holdfast.ClientStatus;
import dev.holdfast.LockClient;
import io.micrometer.core.instrument.Clock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Caches the client's status briefly, so that all gauges of one scrape share one snapshot. */
final class StatusCache {

  private static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record Sample(ClientStatus status, long atNanos) {}

  private final LockClient client;
  private final Clock clock;
  // Replaced by any thread that finds it expired. A race only computes the status twice.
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
