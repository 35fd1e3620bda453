package dev.holdfast.redis.recovery;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.script.LockScripts;
import dev.holdfast.redis.script.LockScripts.MovedRequest;
import dev.holdfast.redis.script.ScriptResult;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.redis.script.SessionIdentity;
import dev.holdfast.redis.script.SessionScripts;
import dev.holdfast.redis.script.SessionScripts.ShardState;
import dev.holdfast.redis.session.PendingReleases;
import dev.holdfast.redis.session.RedisSession;
import dev.holdfast.redis.session.SessionOpener;
import dev.holdfast.redis.session.ShardContext;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.store.support.ReclaimingListener.HeldGrant;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Restores a client's held and waiting requests after a failover, server restart or flush.
 *
 * <p>Even if the session survived, its latest grants and releases may have been lost. The client
 * therefore moves its tracked requests ({@link Known}), both held and waiting, to a new session. It
 * completes pending releases, and notes which of them the server still had. The old session is then
 * closed, which invalidates every stored holder and waiter that still refers to it. A lease that
 * the server has lost is reclaimed, if nothing was granted since the crash.
 *
 * <p>If the recovery is interrupted, the next attempt opens another session and moves the requests
 * from all earlier sessions. A delayed call from an earlier attempt cannot move a request back,
 * because that call does not list the later sessions as sources. Runs on network threads.
 */
final class FailoverRecovery {

  private static final Logger LOGGER = System.getLogger(FailoverRecovery.class.getName());
  private static final int CHUNK_SIZE = 500;
  private static final int EARLIER_SESSIONS = 10;

  private final ShardContext shard;
  private final ShardConnection connection;
  private final ScriptRunner runner;
  private final SessionEventDispatcher events;
  private final Duration ttl;
  private final PendingReleases pendingReleases;
  private final RedisSession session;
  private final Set<RequestId> lostGrants = ConcurrentHashMap.newKeySet();

  /** Cleared by the reply that opens the new session, before any request moves. */
  private volatile boolean mayReclaim;

  private volatile boolean opened;

  FailoverRecovery(ShardContext shard, ShardConnection connection, RedisSession session) {
    this.shard = shard;
    this.connection = connection;
    this.runner = session.renewalRunner(connection);
    this.events = session.events();
    this.ttl = session.ttl();
    this.pendingReleases = session.pendingReleases();
    this.session = session;
    this.mayReclaim = shard.reclaims;
  }

  /**
   * Opens the new session, moves all tracked requests to it, and closes the old sessions.
   *
   * @param oldIds all session ids that the requests may be stored under
   * @param newId the id of the session to open
   * @return the requests that the client holds but the server has lost
   */
  CompletionStage<Set<RequestId>> moveToNewSession(List<String> oldIds, String newId) {
    if (session.state().isEnded()) {
      // It has been reported, and opening its successor would put it on the roster again.
      return CompletableFuture.completedFuture(Set.of());
    }
    SessionIdentity caller = connection.sessionIdentity(newId);
    // The server may also lack the moves of earlier recoveries.
    List<String> sourceIds =
        Stream.concat(oldIds.stream(), shard.grace.endedSessions().stream().limit(EARLIER_SESSIONS))
            .toList();
    List<Known> releasedEarlier = events.releasing();
    return SessionOpener.open(shard, connection, runner, newId, ttl, oldIds.get(oldIds.size() - 1))
        .thenCompose(found -> {
          opened = true;
          if (found != ShardState.UNTOUCHED && found != ShardState.MARKED) {
            mayReclaim = false;
          } else if (mayReclaim && found == ShardState.UNTOUCHED) {
            // Their work ended before anyone else could have acquired the lock.
            releasedEarlier.forEach(request -> pendingReleases.markIntact(request.id()));
          }
          return events.trackedRequestsInOrder();
        })
        .thenCompose(requests -> {
          session.restoredLeaseTimes().clear();
          session.endingSoon().retainAll(idsOf(requests));
          return inChunks(requests, 0, request -> moveRequest(caller, sourceIds, request))
              .thenCompose(moved -> completeReleases(caller, sourceIds, requests));
        })
        .thenCompose(moved -> closeOldSessions(oldIds, newId))
        .thenApply(closed -> Collections.unmodifiableSet(lostGrants));
  }

  /** Whether the failure shows that the new session does not exist. */
  boolean wasRefused(Throwable failure) {
    return !opened && RedisErrors.serverError(failure).isPresent();
  }

  private CompletionStage<Void> closeOldSessions(List<String> oldIds, String newId) {
    return CompletableFuture.allOf(
        oldIds.stream()
            .map(id ->
                SessionScripts.close(runner, shard.keys, connection.sessionIdentity(id), newId))
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Releases the requests that were not moved because they are being released. Closing the old
   * session would free them too, but notify no waiter and leave them indistinguishable from lost
   * ones.
   */
  private CompletionStage<Void> completeReleases(
      SessionIdentity caller, List<String> oldIds, List<Known> moved) {
    List<Known> releasing = events.releasing();
    pendingReleases.retainOnly(idsOf(releasing));
    Set<RequestId> movedIds = idsOf(moved);
    List<Known> remaining =
        releasing.stream().filter(request -> !movedIds.contains(request.id())).toList();
    return inChunks(remaining, 0, request -> completeRelease(caller, oldIds, request));
  }

  /** Never fails: the client repeats the release, and one lock must not cost the session. */
  private CompletionStage<Void> completeRelease(
      SessionIdentity caller, List<String> oldIds, Known request) {
    LockKeys keys = shard.keys.lock(request.resource());
    // A release alone cannot tell a holder from a waiter whose grant the server has lost.
    return LockScripts.move(runner, keys, caller, request.id(), oldIds)
        .thenCompose(stored -> {
          if (valueOf(stored).heldUnits() > 0) {
            pendingReleases.markIntact(request.id());
          }
          return LockScripts.release(runner, keys, caller, request.id());
        })
        .handle((released, failure) -> null);
  }

  private static Set<RequestId> idsOf(List<Known> requests) {
    return requests.stream().map(Known::id).collect(Collectors.toSet());
  }

  private static CompletionStage<Void> inChunks(
      List<Known> requests, int fromIndex, Function<Known, CompletionStage<Void>> call) {
    if (fromIndex >= requests.size()) {
      return CompletableFuture.completedFuture(null);
    }
    int toIndex = Math.min(requests.size(), fromIndex + CHUNK_SIZE);
    List<CompletableFuture<Void>> calls = new ArrayList<>();
    for (Known request : requests.subList(fromIndex, toIndex)) {
      calls.add(call.apply(request).toCompletableFuture());
    }
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
        .thenCompose(done -> inChunks(requests, toIndex, call));
  }

  private CompletionStage<Void> moveRequest(
      SessionIdentity caller, List<String> oldIds, Known request) {
    return LockScripts.move(
            runner, shard.keys.lock(request.resource()), caller, request.id(), oldIds)
        .thenCompose(result -> reclaimIfLost(caller, request, valueOf(result)))
        .thenCompose(stored -> reconcile(caller, request, stored));
  }

  /** A grant that survived may still lack an extension of its lease time. */
  private CompletionStage<MovedRequest> reclaimIfLost(
      SessionIdentity caller, Known request, MovedRequest moved) {
    HeldGrant grant =
        mayReclaim && request.held() ? session.holder().heldGrant(request.id()) : null;
    boolean lost = moved.heldUnits() == 0;
    if (grant == null || (!lost && grant.request().leaseTime().isEmpty())) {
      return CompletableFuture.completedFuture(moved);
    }
    if (lost) {
      // Before the call, so that a reclaim is reported even if its reply is lost.
      session.reclaiming().add(request.id());
    }
    // The remaining lease time includes a margin for clock drift in the other direction.
    Optional<Duration> certain =
        grant.request().leaseTime().map(time -> time.minus(time.dividedBy(50)));
    if (certain.isPresent()
        && !shard.leaseTimeOutlastsOldPrimary(certain.get(), ttl)
        && shard.crashDetector.oldPrimaryMayRun(connection)) {
      session.endingSoon().add(request.id());
    }
    long sentNanos = shard.storeContext.time().nanos();
    return reclaim(caller, grant)
        .thenApply(stored -> {
          if (stored) {
            grant
                .request()
                .leaseTime()
                .ifPresent(time -> session.restoredLeaseTimes().add(request.id(), sentNanos, time));
          }
          return lost && stored ? new MovedRequest(true, grant.units()) : moved;
        });
  }

  private CompletionStage<Boolean> reclaim(SessionIdentity caller, HeldGrant grant) {
    LockKeys keys = shard.keys.lock(grant.request().resource());
    return LockScripts.reclaim(runner, keys, caller, grant, shard.clientDescription())
        .thenCompose(result ->
            result.mustRepeat()
                ? reclaim(caller, grant)
                : CompletableFuture.completedFuture(valueOf(result) == HoldAnswer.STORED));
  }

  private CompletionStage<Void> reconcile(
      SessionIdentity caller, Known request, MovedRequest stored) {
    if (stored.heldUnits() > request.units()) {
      return releaseExcessUnits(caller, request);
    }
    if (request.held() && stored.heldUnits() == 0) {
      reportLost(request.id());
      if (stored.found()) {
        // The server lost the grant and still has the request queued. The client will drop the
        // request, so it must not be granted again.
        cancelQueuedRequest(caller, request);
      }
    }
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Repeats a partial release of semaphore permits. The server lost that release, so it still
   * counts the permits as held.
   */
  private CompletionStage<Void> releaseExcessUnits(SessionIdentity caller, Known request) {
    LockKeys keys = shard.keys.lock(request.resource());
    return LockScripts.shrink(runner, keys, caller, request.id(), request.units())
        .thenCompose(result -> {
          if (result.mustRepeat()) {
            return releaseExcessUnits(caller, request);
          }
          if (valueOf(result) == ShrinkAnswer.NOT_HOLDING) {
            reportLost(request.id());
          }
          return CompletableFuture.completedFuture(null);
        });
  }

  /** At once, because the lock may have another holder long before the recovery ends. */
  private void reportLost(RequestId id) {
    lostGrants.add(id);
    session.reclaiming().remove(id);
    events.onMissing(Set.of(id));
  }

  private static <T> T valueOf(ScriptResult<T> result) {
    if (result.status() != ScriptResult.Status.DONE) {
      throw new IllegalStateException("The new session expired during recovery");
    }
    return result.get();
  }

  private void cancelQueuedRequest(SessionIdentity caller, Known request) {
    LockScripts.release(runner, shard.keys.lock(request.resource()), caller, request.id())
        .whenComplete((reply, failure) -> {
          if (failure != null) {
            LOGGER.log(Level.DEBUG, "Releasing request " + request.id() + " failed", failure);
          }
        });
  }
}
