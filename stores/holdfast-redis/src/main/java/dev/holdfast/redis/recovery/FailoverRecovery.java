package dev.holdfast.redis.recovery;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.script.Caller;
import dev.holdfast.redis.script.CloseSession;
import dev.holdfast.redis.script.RebaseLock;
import dev.holdfast.redis.script.ReleaseLock;
import dev.holdfast.redis.script.ShrinkLock;
import dev.holdfast.redis.session.SessionOpener;
import dev.holdfast.redis.session.ShardContext;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Restores a client's held and waiting requests after a failover or server restart.
 *
 * <p>That a session survived does not prove that its latest grants and releases did. The requests
 * that the client knows are therefore moved to a new session, and the old one is closed, which
 * invalidates every record that still refers to it.
 *
 * <p>If the recovery is interrupted, the next attempt opens another session and moves the requests
 * from all earlier ones. A late call of an earlier attempt moves nothing back, because it does not
 * know the later sessions. Runs on network threads.
 */
final class FailoverRecovery {

  private static final Logger LOGGER = System.getLogger(FailoverRecovery.class.getName());
  private static final int CHUNK_SIZE = 500;

  private final ShardContext shard;
  private final ShardConnection connection;
  private final SessionEventDispatcher events;
  private final Duration ttl;
  private final Set<RequestId> missing = ConcurrentHashMap.newKeySet();

  FailoverRecovery(
      ShardContext shard, ShardConnection connection, SessionEventDispatcher events, Duration ttl) {
    this.shard = shard;
    this.connection = connection;
    this.events = events;
    this.ttl = ttl;
  }

  /**
   * Opens the new session, moves all known requests to it, and closes the old sessions.
   *
   * @param oldIds all session ids that the requests may be stored under
   * @param newId the id of the session to open
   * @return the requests that the client holds but the server has lost
   */
  CompletionStage<Set<RequestId>> moveToNewSession(List<String> oldIds, String newId) {
    Caller caller = connection.caller(newId);
    return SessionOpener.open(shard, connection, newId, ttl)
        .thenCompose(opened -> events.knownInOrder())
        .thenCompose(known -> moveRequests(caller, oldIds, known, 0))
        .thenCompose(moved -> closeOldSessions(oldIds, newId))
        .thenApply(closed -> Set.copyOf(missing));
  }

  private CompletionStage<Void> closeOldSessions(List<String> oldIds, String newId) {
    return CompletableFuture.allOf(
        oldIds.stream()
            .map(id -> CloseSession.call(connection, shard.keys, connection.caller(id), newId))
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletionStage<Void> moveRequests(
      Caller caller, List<String> oldIds, List<Known> known, int from) {
    if (from >= known.size()) {
      return CompletableFuture.completedFuture(null);
    }
    int to = Math.min(known.size(), from + CHUNK_SIZE);
    List<CompletableFuture<Void>> moves = new ArrayList<>();
    for (Known request : known.subList(from, to)) {
      moves.add(moveRequests(caller, oldIds, request).toCompletableFuture());
    }
    return CompletableFuture.allOf(moves.toArray(CompletableFuture<?>[]::new))
        .thenCompose(moved -> moveRequests(caller, oldIds, known, to));
  }

  private CompletionStage<Void> moveRequests(Caller caller, List<String> oldIds, Known request) {
    return RebaseLock.call(
            connection, shard.keys.lock(request.resource()), caller, request.id().value(), oldIds)
        .thenCompose(reply -> reconcile(caller, request, reply));
  }

  private CompletionStage<Void> reconcile(Caller caller, Known request, RebaseLock.Answer reply) {
    if (reply instanceof RebaseLock.Answer.Shared shared) {
      return shared.units() > request.units()
          ? releaseExcessUnits(caller, request)
          : CompletableFuture.completedFuture(null);
    }
    switch ((RebaseLock.Answer.Plain) reply) {
      case HELD -> {
        if (request.units() < Request.ALL) {
          return releaseExcessUnits(caller, request);
        }
      }
      case QUEUED -> {
        if (request.held()) {
          // The server lost the grant and still has the request queued. The client will drop the
          // request, so it must not be granted again.
          missing.add(request.id());
          cancelQueuedRequest(caller, request);
        }
      }
      case MISSING -> {
        if (request.held()) {
          missing.add(request.id());
        }
      }
      case GONE, STALE ->
          throw new IllegalStateException("The new session expired during recovery");
    }
    return CompletableFuture.completedFuture(null);
  }

  /** The server lost a partial release, and still counts the released units as held. */
  private CompletionStage<Void> releaseExcessUnits(Caller caller, Known request) {
    return ShrinkLock.call(
            connection,
            shard.keys.lock(request.resource()),
            caller,
            request.id().value(),
            request.units())
        .thenCompose(
            reply ->
                switch (reply) {
                  case SHRUNK -> CompletableFuture.completedFuture(null);
                  case MORE -> releaseExcessUnits(caller, request);
                  case NOT_HOLDING -> {
                    missing.add(request.id());
                    yield CompletableFuture.completedFuture(null);
                  }
                  case GONE, STALE ->
                      throw new IllegalStateException("The new session expired during recovery");
                });
  }

  private void cancelQueuedRequest(Caller caller, Known request) {
    ReleaseLock.call(connection, shard.keys.lock(request.resource()), caller, request.id().value())
        .whenComplete(
            (reply, failure) -> {
              if (failure != null) {
                LOGGER.log(Level.DEBUG, "Releasing request " + request.id() + " failed", failure);
              }
            });
  }
}
