package dev.holdfast.redis.redisson;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.spi.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Wakes a lock request when Redisson may have released the lock by deleting its Redis hash.
 * Confined to the session's event dispatcher, a serial executor.
 */
final class ReleaseWatch {

  /**
   * Polling is needed because messages can be lost or forbidden by an ACL, and deleting the key
   * directly publishes none.
   */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final RedissonSessionState state;
  private final String channel;
  private final Runnable wake;
  private @Nullable ShardConnection connection;
  private Scheduler.Timer timer = () -> {};

  ReleaseWatch(RedissonSessionState state, String name, Runnable wake) {
    this.state = state;
    this.channel = HashCommands.channel(name);
    this.wake = () -> state.events.execute(wake);
  }

  /** Completes when the subscription is in place. */
  CompletionStage<Void> subscribe(ShardConnection current) {
    if (connection == current) {
      return CompletableFuture.completedFuture(null);
    }
    stop();
    connection = current;
    // Wakes the request once subscribed, because a release before the subscription would be missed.
    return current.subscriptions().watch(channel, wake).thenRun(wake);
  }

  /** Subscribes on the connection that reported the lock as held, and schedules the next poll. */
  void start(ShardConnection current, Duration holderRemaining) {
    subscribe(current);
    schedule(
        wake,
        holderRemaining.compareTo(POLL_INTERVAL) < 0
            ? holderRemaining.plusMillis(1)
            : POLL_INTERVAL);
  }

  /** Replaces the pending task, which {@link #stop} cancels. */
  void schedule(Runnable task, Duration delay) {
    timer.cancel();
    timer = state.schedule(task, delay);
  }

  void stop() {
    timer.cancel();
    if (connection != null) {
      connection.subscriptions().unwatch(channel, wake);
      connection = null;
    }
  }
}
