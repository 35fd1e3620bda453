package dev.holdfast.demo.worker;

import dev.holdfast.demo.event.EventType;
import dev.holdfast.demo.redis.PlainRedis;
import dev.holdfast.demo.redis.RedisAddress;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The common tutorial lock: it retries {@code SET name value NX PX ttl} with a sleep, and releases
 * with {@code DEL name}. It has no renewal, no ownership check and no fencing token.
 */
final class NaiveDemoLock implements DemoLock {

  static final long RETRY_MILLIS = 100;

  private final WorkerOptions options;
  private final Reporter reporter;
  private final RedisAddress address;
  private @Nullable PlainRedis redis;

  NaiveDemoLock(WorkerOptions options, Reporter reporter) throws IOException {
    this.options = options;
    this.reporter = reporter;
    this.address = RedisAddress.parse(options.store());
    this.redis = PlainRedis.connect(address);
  }

  @Override
  public void acquire() throws InterruptedException {
    String ttl = Long.toString(options.ttlMillis());
    while (true) {
      try {
        if (call("SET", options.lock(), options.name(), "NX", "PX", ttl) != null) {
          return;
        }
      } catch (IOException e) {
        // Reconnect and retry.
        disconnect();
      }
      Thread.sleep(RETRY_MILLIS);
    }
  }

  private @Nullable String call(String... args) throws IOException {
    if (redis == null) {
      redis = PlainRedis.connect(address);
    }
    return redis.command(args);
  }

  private void disconnect() {
    try {
      if (redis != null) {
        redis.close();
      }
    } catch (IOException e) {
      // The connection is discarded either way.
    }
    redis = null;
  }

  @Override
  public long token() {
    return 0;
  }

  /** Always true: this lock never checks again after acquiring. */
  @Override
  public boolean isHeld() {
    return true;
  }

  @Override
  public void release() {
    reporter.report(EventType.RELEASING);
    try {
      call("DEL", options.lock());
    } catch (IOException e) {
      // The lock will expire.
      disconnect();
    }
  }

  @Override
  public void clear() throws IOException {
    call("DEL", options.lock());
    reporter.report(EventType.CLEARED);
  }

  @Override
  public void close() {
    disconnect();
  }
}
