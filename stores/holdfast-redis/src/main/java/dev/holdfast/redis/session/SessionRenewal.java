package dev.holdfast.redis.session;

import static java.util.stream.Collectors.toSet;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.script.ScriptResult;
import dev.holdfast.redis.script.SessionScripts;
import dev.holdfast.redis.script.SessionScripts.Renewed;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.SessionListener.Known;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Renews a session. The reply lists pending revocations, and the locks that the client believes it
 * holds but the server does not; both are reported to the session's listener.
 */
final class SessionRenewal {

  private static final int REPLY_TIMEOUTS_PER_TTL = 6;

  private final ShardContext shard;
  private final RedisSession session;
  private final ReplicaConfirmation replicaConfirmation;

  SessionRenewal(
      ShardContext shard, RedisSession session, ReplicaConfirmation replicaConfirmation) {
    this.shard = shard;
    this.session = session;
    this.replicaConfirmation = replicaConfirmation;
  }

  CompletionStage<RenewAnswer> renew(List<Known> heldRequests) {
    return session.call(
        /* lockName= */ "",
        RenewAnswer.GONE,
        state -> {
          ShardConnection connection = state.connection();
          long sentNanos = shard.storeContext.time().nanos();
          connection.subscriptions().pingPubSubSocket();
          CompletableFuture<ScriptResult<Renewed>> reply =
              SessionScripts.renew(
                      session.renewalRunner(connection), shard.keys, state.identity(), heldRequests)
                  .toCompletableFuture();
          failConnectionIfSilent(connection, reply);
          return reply
              .thenApply(result ->
                  result.map(renewed -> onRenewed(state, renewed, sentNanos, heldRequests)))
              .thenApply(result -> session.unwrapResult(state, "", RenewAnswer.GONE, result))
              .thenCompose(result ->
                  replicaConfirmation.confirmRenewal(state, session.ttl(), sentNanos, result))
              .thenApply(result -> {
                session.renewalSlack().onRenewed(sentNanos);
                return result;
              });
        });
  }

  /**
   * Fails the connection if it receives no reply for a sixth of the TTL. With a short TTL, waiting
   * for the command timeout would leave too little time to reconnect.
   */
  private void failConnectionIfSilent(ShardConnection connection, CompletableFuture<?> reply) {
    Duration replyTimeout = session.ttl().dividedBy(REPLY_TIMEOUTS_PER_TTL);
    if (replyTimeout.compareTo(shard.timeout) >= 0) {
      return;
    }
    long replies = connection.replyCount();
    boolean heldBack = isHeldBack(connection);
    Runnable check =
        () -> {
          if (reply.isDone()) {
            return;
          }
          if (connection.replyCount() == replies && !heldBack && !isHeldBack(connection)) {
            connection.failNodeConnections(
                new ConnectionDownException(
                    "a renewal timed out after " + DurationText.of(replyTimeout)));
          } else {
            failConnectionIfSilent(connection, reply);
          }
        };
    Scheduler.Timer timer = shard.storeContext.scheduler().schedule(check, replyTimeout.toNanos());
    var _ = reply.whenComplete((result, failure) -> timer.cancel());
  }

  private boolean isHeldBack(ShardConnection connection) {
    return connection.isHoldingBack() && session.renewalSlack().canWait(session.ttl());
  }

  private RenewAnswer onRenewed(
      SessionState state, Renewed renewed, long sentNanos, List<Known> heldRequests) {
    shard.clockStepDetector.observe(
        state.connection(), renewed.serverMillis(), sentNanos, shard.storeContext.time().nanos());
    // Revocations are reported first, because a forcibly revoked lock is also listed as missing.
    session.messages().reportRevocations(renewed.revocations());
    if (!renewed.missing().isEmpty()) {
      session
          .events()
          .onMissing(
              renewed.missing().stream()
                  .map(index -> heldRequests.get(index).id())
                  .collect(toSet()));
    }
    shard.crashDetector.onLongerTtl(renewed.longerTtl(), shard.grace.isPaused());
    shard.sweeper.startIfDue(state.connection());
    return RenewAnswer.RENEWED;
  }
}
