package dev.holdfast.redis.topology;

import dev.holdfast.redis.driver.LettuceDriver;
import dev.holdfast.redis.driver.NettyThreadLocals;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
  private static final String SWITCH_CHANNEL = "+switch-master";
  private static final String START_CHANNEL = "+try-failover";
  private static final Pattern START_MESSAGE = Pattern.compile("master (\\S+) (\\S+) (\\d{1,5})");
  private static final Duration RECONNECT_DELAY = Duration.ofSeconds(2);

  /** Receives the events of one sentinel, on network and timer threads. */
  interface Events {
    /** The sentinel is about to replace this primary. */
    void onFailoverStarted(Endpoint outgoing);

    /** The primary may have changed. */
    void onPossibleFailover();

    /** The sentinel does not let this user hear the start of a failover. */
    void onStartChannelRefused(String error);

    /** There is no subscription until the next attempt. */
    void onDisconnected();
  }

  private final Supplier<CompletionStage<StatefulRedisPubSubConnection<String, String>>> connector;
  private final String masterName;
  private final Scheduler scheduler;
  private final Events events;
  private final AtomicBoolean started = new AtomicBoolean();
  private final AtomicReference<@Nullable StatefulRedisPubSubConnection<String, String>>
      currentConnection = new AtomicReference<>();
  private volatile boolean closed;

  /**
   * Does not connect yet.
   *
   * @param connector opens a connection to the sentinel
   */
  SentinelFailoverListener(
      Supplier<CompletionStage<StatefulRedisPubSubConnection<String, String>>> connector,
      String masterName,
      Scheduler scheduler,
      Events events) {
    this.connector = connector;
    this.masterName = masterName;
    this.scheduler = scheduler;
    this.events = events;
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
        .whenComplete((connection, failure) -> {
          if (failure != null) {
            LOGGER.log(Level.DEBUG, "Subscribing to a sentinel failed", failure);
            connectLater();
          } else {
            subscribe(connection);
          }
        });
  }

  private void connectLater() {
    events.onDisconnected();
    if (!closed) {
      Scheduler.Timer _ = scheduler.schedule(this::connect, RECONNECT_DELAY.toNanos());
    }
  }

  private void subscribe(StatefulRedisPubSubConnection<String, String> connection) {
    AtomicBoolean disconnected = new AtomicBoolean();
    Runnable reconnect =
        () -> {
          if (disconnected.compareAndSet(false, true)) {
            CompletableFuture<Void> _ = LettuceDriver.close(connection);
            connectLater();
          }
        };
    connection.addListener(
        new RedisPubSubAdapter<>() {
          @Override
          public void message(String channel, String message) {
            onMessage(channel, message);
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
    var _ =
        NettyThreadLocals.removeAfter(() -> connection.async().subscribe(SWITCH_CHANNEL))
            .toCompletableFuture()
            .thenCompose(subscribed -> subscribeToStarts(connection))
            .whenComplete((subscribed, failure) -> {
              if (failure != null) {
                reconnect.run();
              } else {
                events.onPossibleFailover();
              }
            });
  }

  /** This is a separate command, because an ACL may allow only the other channel. */
  private CompletableFuture<Void> subscribeToStarts(
      StatefulRedisPubSubConnection<String, String> connection) {
    return NettyThreadLocals.removeAfter(() -> connection.async().subscribe(START_CHANNEL))
        .toCompletableFuture()
        .exceptionallyCompose(failure -> {
          Optional<String> error = RedisErrors.serverError(failure);
          error.ifPresent(events::onStartChannelRefused);
          return error.isPresent()
              ? CompletableFuture.completedFuture(null)
              : CompletableFuture.failedFuture(failure);
        });
  }

  private void onMessage(String channel, String message) {
    if (channel.equals(START_CHANNEL)) {
      Matcher start = START_MESSAGE.matcher(message);
      if (start.matches() && start.group(1).equals(masterName)) {
        events.onFailoverStarted(new Endpoint(start.group(2), Integer.parseInt(start.group(3))));
      }
    } else if (message.startsWith(masterName + " ")) {
      events.onPossibleFailover();
    }
  }

  /** Stops listening. */
  void close() {
    closed = true;
    StatefulRedisPubSubConnection<String, String> connection = currentConnection.get();
    if (connection != null) {
      CompletableFuture<Void> _ = LettuceDriver.close(connection);
    }
  }
}
