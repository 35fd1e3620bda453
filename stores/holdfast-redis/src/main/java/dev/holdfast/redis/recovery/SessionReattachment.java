package dev.holdfast.redis.recovery;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.script.ScriptResult;
import dev.holdfast.redis.script.SessionScripts;
import dev.holdfast.redis.session.RedisSession;
import dev.holdfast.redis.session.SessionState;
import dev.holdfast.redis.session.ShardContext;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.Scheduler;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Reattaches a session after a reconnect. On the same server, it renews the session under the new
 * connection's epoch (connection number), so that the server rejects delayed calls from the old
 * connection. After a restart, failover or flush the stored session cannot be trusted, so {@link
 * FailoverRecovery} moves its requests to a new session.
 *
 * <p>A failed attempt is retried while the connection is up and the session is still attaching to
 * it. The next connection starts over. Runs on network threads and the timer thread.
 */
public final class SessionReattachment {

  private static final Logger LOGGER = System.getLogger(SessionReattachment.class.getName());
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private final ShardContext shard;
  private final RedisSession session;

  public SessionReattachment(ShardContext shard, RedisSession session) {
    this.shard = shard;
    this.session = session;
  }

  /** Starts reattaching a session that is in the given state. */
  public void start(SessionState attaching) {
    if (attaching.serverIdentity().equals(attaching.connection().serverIdentity())) {
      resumeOnSameServer(attaching);
      return;
    }
    Duration remaining = session.renewalSlack().remainingOnServer(session.ttl());
    if (!shard.crashDetector.oldPrimaryMayRun(attaching.connection())
        || shard.sessionOutlastsOldPrimary(remaining, session.ttl())) {
      recoverAfterFailover(attaching);
    } else {
      // Its leases stay valid until the client ends the session, which then reports it.
      LOGGER.log(
          Level.WARNING,
          "Session {0} will expire: it reached a new server with only {1} of its TTL left, so the"
              + " old one could grant its locks. A longer TTL survives longer outages.",
          attaching.id(),
          DurationText.of(remaining.isNegative() ? Duration.ZERO : remaining));
    }
  }

  private void resumeOnSameServer(SessionState attaching) {
    ShardConnection connection = attaching.connection();
    // The client counts the session's TTL from now. That is conservative, because the server renews
    // the session later.
    long sentNanos = shard.storeContext.time().nanos();
    session
        .subscription()
        .subscribe(connection, attaching.id())
        .thenCompose(subscribed ->
            SessionScripts.renew(
                session.renewalRunner(connection), shard.keys, attaching.identity(), List.of()))
        .whenComplete((reply, failure) -> {
          if (failure != null) {
            retryLater(attaching, failure);
          } else if (reply.status() == ScriptResult.Status.DONE) {
            SessionState attached = attaching.attachedAs(attaching.id());
            completeAttach(
                () -> session.compareAndSetState(attaching, attached),
                () -> {},
                /* replacedIds= */ List.of(),
                sentNanos,
                /* serverChanged= */ false,
                /* lostGrants= */ Set.of());
            session.messages().reportRevocations(reply.get().revocations());
          } else if (reply.status() == ScriptResult.Status.FORGOTTEN && shard.reclaims) {
            SessionState forgotten = attaching.forgotten();
            if (session.compareAndSetState(attaching, forgotten)) {
              start(forgotten);
            }
          } else if (reply.status() != ScriptResult.Status.STALE) {
            session.markExpired(attaching);
          } else {
            connection.fail(
                new ConnectionDownException("a newer connection has taken over the session"));
          }
        });
  }

  /**
   * Records the new session id before any request moves to it, so that a later attempt can find the
   * moved requests.
   */
  private void recoverAfterFailover(SessionState attaching) {
    long sentNanos = shard.storeContext.time().nanos();
    String newId = shard.sessionIds.next();
    SessionState recovering = attaching.withRecoveryId(newId);
    if (!session.compareAndSetState(attaching, recovering)) {
      return;
    }
    String newChannel = shard.keys.channel(newId);
    shard.sessionsByChannel.put(newChannel, session);
    FailoverRecovery recovery = new FailoverRecovery(shard, attaching.connection(), session);
    session
        .subscription()
        .subscribe(attaching.connection(), newId)
        .thenCompose(subscribed -> recovery.moveToNewSession(attaching.allIds(), newId))
        .whenComplete((lostGrants, failure) -> {
          if (failure != null) {
            shard.sessionsByChannel.remove(newChannel);
            attaching.connection().subscriptions().unsubscribe(newChannel);
            // Unused ids would crowd out those that a grace period awaits.
            boolean forgotten =
                recovery.wasRefused(failure) && session.compareAndSetState(recovering, attaching);
            retryLater(forgotten ? attaching : recovering, failure);
            return;
          }
          completeAttach(
              () -> switchToNewSession(recovering, newId),
              () -> {
                shard.sessionsByChannel.remove(newChannel);
                closeIfSessionEnded(recovering, newId);
              },
              attaching.allIds(),
              sentNanos,
              /* serverChanged= */ true,
              lostGrants);
        });
  }

  /**
   * Changes the state and notifies the listener in one task, so that a later disconnect cannot be
   * reported first.
   */
  private void completeAttach(
      BooleanSupplier transition,
      Runnable ifSuperseded,
      List<String> replacedIds,
      long sentNanos,
      boolean serverChanged,
      Set<RequestId> lostGrants) {
    long renewedNanos = session.replicaConfirmation().validityStartNanos(sentNanos);
    var events = session.events();
    events.execute(() -> {
      if (transition.getAsBoolean()) {
        shard.onSessionAttached(session.state().connection());
        session.renewalSlack().onReattached(renewedNanos);
        events.deliverNow(listener -> listener.onAttached(renewedNanos, serverChanged, lostGrants));
        reportReclaimed();
        // Last, because the report can end the grace period: losses must be visible by then.
        shard.grace.onSessionsEnded(replacedIds, /* closed= */ false);
      } else {
        ifSuperseded.run();
      }
    });
  }

  private void reportReclaimed() {
    for (RequestId id : session.reclaiming()) {
      if (session.reclaiming().remove(id)) {
        session.holder().onReclaimed(id);
      }
    }
  }

  private boolean switchToNewSession(SessionState recovering, String newId) {
    boolean switched = session.compareAndSetState(recovering, recovering.attachedAs(newId));
    if (switched) {
      String oldChannel = shard.keys.channel(recovering.id());
      shard.sessionsByChannel.remove(oldChannel);
      // After a flush, the connection is the same.
      if (recovering.connection().subscriptions().contains(oldChannel)) {
        recovering.connection().subscriptions().unsubscribe(oldChannel);
      }
    }
    return switched;
  }

  /**
   * Closes the new session if the client closed its session during the recovery. If a newer
   * connection superseded the recovery instead, the new session stays open: the next recovery moves
   * the requests out of it, and closing it would release held locks.
   */
  private void closeIfSessionEnded(SessionState recovering, String newId) {
    if (!session.state().isEnded()) {
      return;
    }
    // The recovery may have put them on the roster after their first report.
    shard.grace.onSessionsEnded(recovering.allIds(), /* closed= */ false);
    ShardConnection connection = recovering.connection();
    SessionScripts.close(connection, shard.keys, connection.sessionIdentity(newId), "")
        .whenComplete((reply, failure) -> {
          if (failure != null) {
            LOGGER.log(Level.DEBUG, "Closing an abandoned session failed", failure);
          }
        });
  }

  private void retryLater(SessionState attaching, Throwable failure) {
    if (attaching.connection().isDown()) {
      return;
    }
    LOGGER.log(
        Level.WARNING,
        "Verifying session {0} failed and will be retried: {1}",
        attaching.id(),
        shard
            .errors
            .forServer(attaching.connection().server())
            .translate(failure, "")
            .getMessage());
    Scheduler.Timer _ =
        shard
            .storeContext
            .scheduler()
            .schedule(
                () -> {
                  if (session.state().equals(attaching)) {
                    start(attaching);
                  }
                },
                RETRY_DELAY.toNanos());
  }
}
