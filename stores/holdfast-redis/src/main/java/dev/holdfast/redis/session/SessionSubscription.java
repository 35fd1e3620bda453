package dev.holdfast.redis.session;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RequestAnswer;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Subscribes a session to its pub/sub channel. A server that is out of memory may refuse the
 * subscription, which is then deferred and retried. Meanwhile, waiters poll more often, and holders
 * assume that other clients are waiting. That assumption limits how long this client keeps handing
 * a lock between its own threads.
 *
 * <p>Has no mutable state; runs on any thread.
 */
public final class SessionSubscription {

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final ShardContext shard;
  private final RedisSession session;

  SessionSubscription(ShardContext shard, RedisSession session) {
    this.shard = shard;
    this.session = session;
  }

  /** To be called before the session is opened or attached under this id. */
  public CompletionStage<Void> subscribe(ShardConnection connection, String id) {
    long beforeAttachNanos = shard.storeContext.time().nanos();
    return connection
        .subscriptions()
        .subscribeOrDefer(
            shard.keys.channel(id), () -> simulateReconnect(connection, id, beforeAttachNanos));
  }

  /**
   * While a subscription is deferred, messages may be missed, so this marks a grant as contended
   * and shortens a waiter's polling interval.
   */
  RequestAnswer adjustForDeferredSubscription(ShardConnection connection, RequestAnswer answer) {
    if (!connection.subscriptions().hasDeferredSubscriptions()) {
      return answer;
    }
    if (answer instanceof RequestAnswer.Granted granted) {
      return new RequestAnswer.Granted(
          new Grant(granted.grant().sequence(), /* othersWait= */ true), granted.units());
    }
    if (answer instanceof RequestAnswer.Queued queued
        && queued.checkAgainIn().compareTo(POLL_INTERVAL) > 0) {
      return new RequestAnswer.Queued(queued.place(), POLL_INTERVAL);
    }
    return answer;
  }

  /** Makes the lock client resend its waiting requests, oldest first, without extending any. */
  void retryRequests() {
    SessionState current = session.state();
    long longAgoNanos = shard.storeContext.time().nanos() - session.ttl().toNanos();
    simulateReconnect(current.connection(), current.id(), longAgoNanos);
  }

  /**
   * Makes the lock client resend all waiting requests, for example because messages were missed
   * while a subscription was deferred. Skipped during a reattachment, which reports a reconnect
   * itself.
   */
  private void simulateReconnect(ShardConnection connection, String id, long beforeAttachNanos) {
    long renewedNanos = session.replicaConfirmation().validityStartNanos(beforeAttachNanos);
    session
        .events()
        .forward(listener -> {
          SessionState current = session.state();
          if (current.phase() == SessionState.Phase.ATTACHED
              && current.connection() == connection
              && current.id().equals(id)) {
            listener.onDetached();
            listener.onAttached(renewedNanos, /* processChanged= */ false, /* missing= */ Set.of());
          }
        });
  }
}
