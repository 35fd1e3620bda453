package dev.holdfast.redis.grace;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** Measures the time in which any shard of a store is paused. Runs on network threads. */
public final class PauseMeter {

  private final AtomicLong countedUntilNanos;

  // Written once, by the thread that creates the client.
  private volatile Consumer<Duration> receiver = interval -> {};

  public PauseMeter(long nowNanos) {
    this.countedUntilNanos = new AtomicLong(nowNanos);
  }

  public void setReceiver(Consumer<Duration> receiver) {
    this.receiver = receiver;
  }

  /** Passes on the part of a pause that no shard has reported yet. */
  void record(long startNanos, long nowNanos) {
    long counted = countedUntilNanos.getAndUpdate(last -> nowNanos - last > 0 ? nowNanos : last);
    long nanos = Math.min(nowNanos - startNanos, nowNanos - counted);
    if (nanos > 0) {
      receiver.accept(Duration.ofNanos(nanos));
    }
  }
}
