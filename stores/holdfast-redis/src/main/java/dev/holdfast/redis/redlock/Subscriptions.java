package dev.holdfast.redis.redlock;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.redis.connection.Link;
import dev.holdfast.redis.flow.Window;
import dev.holdfast.store.support.Futures;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps one node subscribed to the channels that have waiters, with few commands in flight. Each
 * task checks for waiters when its turn comes, so the order of the calls does not matter.
 *
 * <p>Thread-safe.
 */
final class Subscriptions {

  private static final int WINDOW = 32;
  private static final int UNSUBSCRIBES_PER_REPLY = 8;

  private final RedlockParts parts;
  private final Node node;
  private final Window<String> window = new Window<>(WINDOW);
  private final Set<String> subscribed = ConcurrentHashMap.newKeySet();
  // Confined to the window's tasks.
  private long unsubscribes;

  Subscriptions(RedlockParts parts, Node node) {
    this.parts = parts;
    this.node = node;
  }

  /** The channel has its first waiter. Never completes if a later call replaces this one. */
  CompletableFuture<Boolean> add(String channel) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    long deadlineNanos = parts.now() + parts.options().nodeTimeout().toNanos();
    window.submit(
        channel,
        () -> {
          Futures.pass(() -> update(channel), done);
          return done.thenAccept(
              listening -> {
                if (listening && parts.now() - deadlineNanos >= 0) {
                  // The waiter has retried without this subscription, and may have missed a
                  // release.
                  parts.freed(channel, node.index());
                }
              });
        });
    return done;
  }

  /** The channel has lost its last waiter. */
  void remove(String channel) {
    window.cancel(channel);
    // A new waiter's task may just have been cancelled.
    if (subscribed.contains(channel) || parts.hasWaiters(channel)) {
      resubmit(channel);
    }
  }

  /** The node has a new connection, which has no subscriptions. */
  void restore() {
    parts.channels().forEach(this::resubmit);
  }

  private void resubmit(String channel) {
    // Releases were not reported while there was no subscription.
    window.submit(
        channel,
        () ->
            update(channel)
                .thenAccept(
                    listening -> {
                      if (listening) {
                        parts.freed(channel, node.index());
                      }
                    }));
  }

  /** Completes with whether the channel is subscribed to; throws if the node has no link. */
  private CompletionStage<Boolean> update(String channel) {
    // Added before the check, so that a concurrent remove() sees it.
    subscribed.add(channel);
    if (parts.hasWaiters(channel)) {
      Runnable late = () -> parts.freed(channel, node.index());
      return node.track(node.link().subscribeOrDefer(channel, late)).thenApply(done -> true);
    }
    subscribed.remove(channel);
    Link link = node.link();
    // Unsubscribing reports no reply, so a redundant subscription now and then sets the pace.
    CompletionStage<?> pace =
        ++unsubscribes % UNSUBSCRIBES_PER_REPLY == 0
            ? node.track(link.subscribe(channel))
            : completedFuture(true);
    link.unsubscribe(channel);
    return pace.thenApply(done -> false);
  }
}
