package dev.holdfast.demo.worker;

import dev.holdfast.demo.event.EventType;
import dev.holdfast.demo.redis.RedisConnections;
import io.lettuce.core.RedisException;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;

/**
 * The common tutorial lock: it retries {@code SET name value NX PX ttl} with a sleep, and releases
 * with {@code DEL name}. It has no renewal, no ownership check and no fencing token.
 */
final class NaiveDemoLock implements DemoLock {

  static final long RETRY_MILLIS = 100;

  private final WorkerOptions options;
  private final Reporter reporter;
  private StatefulRedisConnection<String, String> connection;
  private boolean connected = true;

  NaiveDemoLock(WorkerOptions options, Reporter reporter) {
    this.options = options;
    this.reporter = reporter;
    this.connection = RedisConnections.open(options.store());
  }

  @Override
  public void acquire() throws InterruptedException {
    SetArgs ifAbsent = SetArgs.Builder.nx().px(options.ttlMillis());
    while (true) {
      try {
        if (redis().set(options.lock(), options.name(), ifAbsent) != null) {
          return;
        }
      } catch (RedisException e) {
        // The server may have stopped responding. Retry on a new connection until the failover has
        // completed.
        disconnect();
      }
      Thread.sleep(RETRY_MILLIS);
    }
  }

  private void disconnect() {
    if (connected) {
      connected = false;
      connection.close();
    }
  }

  private RedisCommands<String, String> redis() {
    if (!connected || !connection.isOpen()) {
      disconnect();
      connection = RedisConnections.open(options.store());
      connected = true;
    }
    return connection.sync();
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
      redis().del(options.lock());
    } catch (RedisException e) {
      // The lock will expire.
      disconnect();
    }
  }

  @Override
  public void cleanUpAfterRestart() {
    redis().del(options.lock());
    reporter.report(EventType.DELETED_AFTER_RESTART);
  }

  @Override
  public void close() {
    disconnect();
  }
}
