package dev.holdfast.redis.connection;

import dev.holdfast.redis.error.RedisErrors;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The pub/sub subscriptions of one {@link ShardConnection}. They are tracked here because the node
 * connection is shared with other shards and may outlive the shard connection.
 *
 * <p>Thread-safe: all state is in concurrent collections.
 */
public final class ShardSubscriptions {

  private final ShardConnection connection;
  private final NodeConnection node;
  private final ShardConnection.Listener listener;
  private final DeferredSubscriptions deferred;
  private final Set<String> subscribedChannels = ConcurrentHashMap.newKeySet();

  /** The callbacks of {@link #watch}, by channel. */
  private final Map<String, Runnable> watchers = new ConcurrentHashMap<>();

  ShardSubscriptions(
      ShardConnection connection, NodeConnection node, ShardConnection.Listener listener) {
    this.connection = connection;
    this.node = node;
    this.listener = listener;
    this.deferred = new DeferredSubscriptions(connection);
  }

  /**
   * Registers a callback that runs, on a network or timer thread, for each message on a channel and
   * when the connection fails. It replaces the channel's previous callback. Unlike {@link
   * #subscribe}, this is best effort: the connection stays up if the server ends the subscription.
   */
  public CompletionStage<Void> watch(String channel, Runnable watcher) {
    watchers.put(channel, watcher);
    return CompletableFuture.allOf(
        node.subscribe(channel), node.setUnshardedSubscription(channel, true));
  }

  /** Ends a {@link #watch}, unless another callback has replaced it. */
  public void unwatch(String channel, Runnable watcher) {
    if (watchers.remove(channel, watcher)) {
      node.unsubscribe(channel);
      var _ = node.setUnshardedSubscription(channel, false);
    }
  }

  /** Subscribes to a channel. Messages are delivered once the stage completes. */
  public CompletionStage<Void> subscribe(String channel) {
    subscribedChannels.add(channel);
    return sendSubscribe(channel);
  }

  /**
   * Like {@link #subscribe}, but also succeeds if the server refuses for lack of memory. The
   * subscription is then retried, and the callback runs on a network thread once it succeeds.
   */
  public CompletionStage<Void> subscribeOrDefer(String channel, Runnable onSubscribedLate) {
    return subscribe(channel)
        .exceptionallyCompose(error -> {
          if (!RedisErrors.isOutOfMemory(error)) {
            return CompletableFuture.failedFuture(error);
          }
          deferred.add(channel, onSubscribedLate);
          if (!subscribedChannels.contains(channel)) {
            deferred.remove(channel);
          }
          return CompletableFuture.completedFuture(null);
        });
  }

  /**
   * Whether {@link #subscribeOrDefer} is still retrying a subscription, so that messages may be
   * missed.
   */
  public boolean hasDeferredSubscriptions() {
    return !deferred.isEmpty();
  }

  /** Whether the channel's subscription has been requested, and not ended. */
  public boolean contains(String channel) {
    return subscribedChannels.contains(channel);
  }

  /** Retries a deferred subscription, and undoes it if it was cancelled meanwhile. */
  CompletionStage<Void> resubscribe(String channel) {
    return sendSubscribe(channel)
        .thenRun(() -> {
          if (!subscribedChannels.contains(channel)) {
            node.unsubscribe(channel);
          }
        });
  }

  private CompletionStage<Void> sendSubscribe(String channel) {
    return node.subscribe(channel)
        .whenComplete((subscribed, error) -> {
          if (error != null) {
            connection.failIfMoved(error);
          }
        });
  }

  /**
   * Unsubscribes from a channel. A failure closes the node connection, so it is not reported here.
   */
  public void unsubscribe(String channel) {
    subscribedChannels.remove(channel);
    deferred.remove(channel);
    node.unsubscribe(channel);
  }

  /** Called for every message on the node connection; ignores those of other shards. */
  void onMessage(String channel, String message) {
    if (subscribedChannels.contains(channel)) {
      connection.gate().deliver(() -> listener.onMessage(channel, message));
    }
    Runnable watcher = watchers.get(channel);
    if (watcher != null) {
      watcher.run();
    }
  }

  /** Fails the connection if the server, not this client, ended the subscription. */
  void onUnsubscribed(String channel) {
    if (subscribedChannels.contains(channel)) {
      connection.failAsReplaced(node.server() + " no longer serves the shard");
    }
  }

  /** Verifies that messages can still arrive, and fails the connection if not. */
  public void pingPubSubSocket() {
    var _ = node.pingPubSubSocket();
  }

  /**
   * Waits for the pub/sub messages that the server sent before its latest command reply. Also
   * completes if the connection fails.
   */
  public CompletionStage<Void> awaitPendingMessages() {
    return node.pingPubSubSocket().exceptionally(ignored -> "").thenAccept(reply -> {});
  }

  /** Removes a failed connection's subscriptions from a node connection that stays open. */
  void unsubscribeAll() {
    subscribedChannels.forEach(node::unsubscribe);
  }

  void notifyWatchers() {
    watchers.values().forEach(Runnable::run);
  }
}
