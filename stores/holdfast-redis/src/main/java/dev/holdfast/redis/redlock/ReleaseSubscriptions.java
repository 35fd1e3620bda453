package dev.holdfast.redis.redlock;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.store.support.Futures;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps one Redlock node subscribed to the release channels of the locks that have waiters, and
 * limits the commands in flight. Each queued task checks for waiters when it runs, so the order of
 * {@link #add} and {@link #remove} calls does not matter.
 *
 * <p>Thread-safe.
 */
final class ReleaseSubscriptions {

  private static final int CALLS_IN_FLIGHT_MAX = 32;
  private static final int UNSUBSCRIBES_PER_REPLY = 8;

  private final RedlockContext redlock;
  private final RedlockNode node;
  private final CallLimiter limiter = new CallLimiter(CALLS_IN_FLIGHT_MAX);
  private final Set<String> subscribed = ConcurrentHashMap.newKeySet();
  // Accessed only by the limiter's tasks.
  private long unsubscribes;

  ReleaseSubscriptions(RedlockContext redlock, RedlockNode node) {
    this.redlock = redlock;
    this.node = node;
  }

  /**
   * Subscribes to a channel that has gained its first waiter. The future never completes if a later
   * call replaces this one.
   */
  CompletableFuture<Boolean> add(String channel) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    long deadlineNanos = redlock.now() + redlock.options().nodeTimeout().toNanos();
    limiter.submit(
        channel,
        () -> {
          Futures.forward(() -> syncSubscription(channel), done);
          return done.thenAccept(active -> {
            if (active && redlock.now() - deadlineNanos >= 0) {
              // The subscription took longer than the node timeout, so the waiter has already
              // retried and may have missed a release since.
              redlock.onReleased(channel, node.index());
            }
          });
        });
    return done;
  }

  /** Unsubscribes from a channel that has lost its last waiter. */
  void remove(String channel) {
    limiter.cancel(channel);
    // The cancelled task may have belonged to a waiter that just arrived, so check for waiters too.
    if (subscribed.contains(channel) || redlock.hasWaiters(channel)) {
      scheduleSync(channel);
    }
  }

  /** Subscribes to all channels with waiters on a new connection. */
  void resubscribeAll() {
    redlock.channels().forEach(this::scheduleSync);
  }

  private void scheduleSync(String channel) {
    // Once subscribed, wake the waiters: they missed any release while there was no subscription.
    limiter.submit(
        channel,
        () ->
            syncSubscription(channel)
                .thenAccept(active -> {
                  if (active) {
                    redlock.onReleased(channel, node.index());
                  }
                }));
  }

  /** Completes with whether the channel is subscribed to; throws if the node is disconnected. */
  private CompletionStage<Boolean> syncSubscription(String channel) {
    // Added before the check, so that a concurrent remove() sees it.
    subscribed.add(channel);
    if (redlock.hasWaiters(channel)) {
      Runnable onLateSubscription = () -> redlock.onReleased(channel, node.index());
      return node.track(
              node.connection().subscriptions().subscribeOrDefer(channel, onLateSubscription))
          .thenApply(done -> true);
    }
    subscribed.remove(channel);
    ShardConnection connection = node.connection();
    // unsubscribe() returns no reply to wait for. To keep unsubscribes from piling up, occasionally
    // send a redundant subscribe first and wait for its reply.
    CompletionStage<?> backpressure =
        ++unsubscribes % UNSUBSCRIBES_PER_REPLY == 0
            ? node.track(connection.subscriptions().subscribe(channel))
            : completedFuture(true);
    connection.subscriptions().unsubscribe(channel);
    return backpressure.thenApply(done -> false);
  }
}
