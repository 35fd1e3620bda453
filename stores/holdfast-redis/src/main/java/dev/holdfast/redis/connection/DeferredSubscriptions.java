package dev.holdfast.redis.connection;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Retries the subscriptions that a server has refused for lack of memory, as Redis 8.8 does. They
 * are retried one at a time, so a server that remains out of memory receives one command per second
 * from each shard.
 *
 * <p>Runs on network threads and the timer thread. {@code retrying} ensures that only one retry
 * loop runs. The loop stops when the shard connection fails.
 */
final class DeferredSubscriptions {

  private static final Logger LOGGER = System.getLogger(DeferredSubscriptions.class.getName());
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final ShardConnection connection;
  private final AtomicBoolean retrying = new AtomicBoolean();

  /** Callbacks to run once subscribed, by channel. */
  private final Map<String, Runnable> callbacks = new ConcurrentHashMap<>();

  DeferredSubscriptions(ShardConnection connection) {
    this.connection = connection;
  }

  void add(String channel, Runnable onSubscribed) {
    callbacks.put(channel, onSubscribed);
    if (retrying.compareAndSet(false, true)) {
      LOGGER.log(
          Level.WARNING,
          "Redis at {0} is out of memory and refuses subscriptions; waiters poll until it accepts"
              + " them",
          connection.server());
      retryLater();
    }
  }

  void remove(String channel) {
    callbacks.remove(channel);
  }

  boolean isEmpty() {
    return callbacks.isEmpty();
  }

  private void retryLater() {
    connection.node().schedule(this::retry, RETRY_DELAY);
  }

  private void retry() {
    if (connection.isDown()) {
      return;
    }
    callbacks.keySet().stream().findAny().ifPresentOrElse(this::retry, this::stop);
  }

  private void retry(String channel) {
    connection
        .subscriptions()
        .resubscribe(channel)
        .whenComplete((subscribed, failure) -> {
          if (failure != null) {
            retryLater();
            return;
          }
          Runnable callback = callbacks.remove(channel);
          connection.node().schedule(this::retry, Duration.ZERO);
          if (callback != null) {
            callback.run();
          }
        });
  }

  private void stop() {
    retrying.set(false);
    // A concurrent add() may have seen the flag still set, and so not started a retry loop.
    if (!callbacks.isEmpty() && retrying.compareAndSet(false, true)) {
      retryLater();
    }
  }
}
