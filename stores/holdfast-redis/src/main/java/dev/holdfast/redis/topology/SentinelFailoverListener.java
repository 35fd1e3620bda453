package dev.holdfast.redis.topology;

import dev.holdfast.redis.driver.LettuceDriver;
import dev.holdfast.spi.Scheduler;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Subscribes to one sentinel's failover announcements. A former primary that was only partitioned
 * from the sentinels keeps its client connections, so nothing else would reveal the failover.
 *
 * <p>It reconnects after a disconnect, and then reports a possible failover, because it may have
 * missed an announcement.
 */
final class SentinelFailoverListener {

  private static final Logger LOGGER = System.getLogger(SentinelFailoverListener.class.getName());
  private static final String CHANNEL = "+switch-master";
  private static final Duration RECONNECT_DELAY = Duration.ofSeconds(2);

  private final Supplier<CompletionStage<StatefulRedisPubSubConnection<String, String>>> connector;
  private final String masterName;
  private final Scheduler scheduler;
  private final Runnable onPossibleFailover;
  private final AtomicBoolean started = new AtomicBoolean();
  private final AtomicReference<@Nullable StatefulRedisPubSubConnection<String, String>>
      currentConnection = new AtomicReference<>();
  private volatile boolean closed;

  /**
   * Does not connect yet.
   *
   * @param connector opens a connection to the sentinel
   * @param onPossibleFailover called when the primary may have changed
   */
  SentinelFailoverListener(
      Supplier<CompletionStage<StatefulRedisPubSubConnection<String, String>>> connector,
      String masterName,
      Scheduler scheduler,
      Runnable onPossibleFailover) {
    this.connector = connector;
    this.masterName = masterName;
    this.scheduler = scheduler;
    this.onPossibleFailover = onPossibleFailover;
  }

  /** Starts listening. Only the first call has an effect. */
  void start() {
    if (started.compareAndSet(false, true)) {
      connect();
    }
  }

  private void connect() {
    if (closed) {
      return;
    }
    connector
        .get()
        .whenComplete(
            (connection, failure) -> {
              if (failure != null) {
                LOGGER.log(Level.DEBUG, "Subscribing to a sentinel failed", failure);
                connectLater();
              } else {
                subscribe(connection);
              }
            });
  }

  private void connectLater() {
    if (!closed) {
      Scheduler.Timer unused = scheduler.schedule(this::connect, RECONNECT_DELAY.toNanos());
    }
  }

  private void subscribe(StatefulRedisPubSubConnection<String, String> connection) {
    AtomicBoolean disconnected = new AtomicBoolean();
    Runnable reconnect =
        () -> {
          if (disconnected.compareAndSet(false, true)) {
            CompletableFuture<Void> unused = LettuceDriver.close(connection);
            connectLater();
          }
        };
    connection.addListener(
        new RedisPubSubAdapter<>() {
          @Override
          public void message(String channel, String message) {
            if (message.startsWith(masterName + " ")) {
              onPossibleFailover.run();
            }
          }
        });
    connection.addListener(
        new RedisConnectionStateListener() {
          @Override
          public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
            reconnect.run();
          }
        });
    currentConnection.set(connection);
    if (closed || !connection.isOpen()) {
      reconnect.run();
      return;
    }
    connection
        .async()
        .subscribe(CHANNEL)
        .whenComplete(
            (subscribed, failure) -> {
              if (failure != null) {
                reconnect.run();
              } else {
                onPossibleFailover.run();
              }
            });
  }

  /** Stops listening. */
  void close() {
    closed = true;
    StatefulRedisPubSubConnection<String, String> connection = currentConnection.get();
    if (connection != null) {
      CompletableFuture<Void> unused = LettuceDriver.close(connection);
    }
  }
}
