package dev.holdfast.redis.session;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.layout.LeaseMillis;
import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.script.ExtensionBatch;
import dev.holdfast.redis.script.LockScripts;
import dev.holdfast.redis.script.ScriptResult;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.store.support.BatchExtender;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Acquires and releases a session's locks and permits. Also sets the lease time of a request
 * granted from the queue, and a grant's minimum hold: the time for which the lock stays unavailable
 * even after a release ({@code holdAtLeast}). Has no mutable state; runs on any thread.
 */
final class LockOperations {

  private final ShardContext shard;
  private final RedisSession session;
  private final ReplicaConfirmation replicaConfirmation;

  LockOperations(
      ShardContext shard, RedisSession session, ReplicaConfirmation replicaConfirmation) {
    this.shard = shard;
    this.session = session;
    this.replicaConfirmation = replicaConfirmation;
  }

  CompletionStage<RequestAnswer> acquire(Request request) {
    long leaseMillis = request.leaseTime().map(LeaseMillis::of).orElse(0L);
    return replicaConfirmation.sendAndTrack(
        session, request, leaseMillis, millis -> sendAcquire(request, millis));
  }

  private CompletionStage<RequestAnswer> sendAcquire(Request request, long leaseMillis) {
    LockKeys keys = shard.keys.lock(request.resource());
    return session.call(
        request.resource().name(),
        new RequestAnswer.Gone(),
        current ->
            LockScripts.request(
                    current.connection(), keys, current.identity(), request, leaseMillis)
                .thenCompose(result ->
                    result.mustRepeat()
                        ? sendAcquire(request, leaseMillis)
                        : onAcquireResult(current, request, keys, result)));
  }

  private CompletionStage<RequestAnswer> onAcquireResult(
      SessionState stateAtSend,
      Request request,
      LockKeys keys,
      ScriptResult<RequestAnswer> result) {
    RequestAnswer answer =
        session.unwrapResult(
            stateAtSend, request.resource().name(), new RequestAnswer.Gone(), result);
    if (answer instanceof RequestAnswer.Granted granted) {
      shard.observeSequence(granted.grant().sequence());
    }
    return replicaConfirmation.confirmGrant(
        stateAtSend,
        request.id(),
        session.subscription().adjustForDeferredSubscription(stateAtSend.connection(), answer),
        () -> release(request.resource(), keys, request.id(), /* foundByEarlierCall= */ false));
  }

  CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    replicaConfirmation.untrack(id);
    ShardConnection connection = session.state().connection();
    long migrationReplies = connection.migrationReplies();
    return release(resource, shard.keys.lock(resource), id, /* foundByEarlierCall= */ false)
        .whenComplete((answer, failure) -> {
          // The server still had the slot after the work ended, and a migration loses nothing.
          // Unless it was rejected, the attempt may have been applied: the end of a migration
          // discards replies.
          if (failure != null
              && !RedisErrors.isSlotMigrating(failure)
              && connection.migrationReplies() != migrationReplies) {
            session.pendingReleases().markIntact(id);
          }
        })
        .thenApply(answer -> session.pendingReleases().complete(id, answer));
  }

  private CompletionStage<ReleaseAnswer> release(
      ResourceId resource, LockKeys keys, RequestId id, boolean foundByEarlierCall) {
    if (session.state().isEnded()) {
      return releaseResultForEndedSession(resource);
    }
    ReleaseAnswer sessionGone = new ReleaseAnswer(Outcome.GONE, /* heldByOther= */ false);
    return session.call(
        resource.name(),
        sessionGone,
        current ->
            LockScripts.release(current.connection(), keys, current.identity(), id)
                .thenCompose(result -> {
                  ReleaseAnswer answer =
                      session.unwrapResult(current, resource.name(), sessionGone, result);
                  if (answer.outcome() == Outcome.GONE) {
                    return releaseResultForEndedSession(resource);
                  }
                  boolean found = foundByEarlierCall || answer.outcome() == Outcome.RELEASED;
                  Outcome outcome = found ? Outcome.RELEASED : Outcome.NOT_HOLDING;
                  return result.mustRepeat()
                      ? release(resource, keys, id, found)
                      : CompletableFuture.completedFuture(
                          new ReleaseAnswer(outcome, answer.heldByOther()));
                }));
  }

  /**
   * The session's end has already released the request, so this only queries whether another client
   * now holds the lock.
   */
  private CompletionStage<ReleaseAnswer> releaseResultForEndedSession(ResourceId resource) {
    return shard
        .admin
        .inspectHead(resource)
        .thenApply(head -> new ReleaseAnswer(Outcome.GONE, !head.view().holders().isEmpty()));
  }

  CompletionStage<SettleAnswer> startLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime) {
    LockKeys keys = shard.keys.lock(resource);
    long millis = LeaseMillis.of(leaseTime);
    return session.runScript(
        resource.name(),
        SettleAnswer.NOT_HOLDING,
        (runner, caller) -> LockScripts.startLeaseTime(runner, keys, caller, id, millis));
  }

  CompletionStage<HoldAnswer> holdAtLeast(ResourceId resource, RequestId id, Duration minimumHold) {
    LockKeys keys = shard.keys.lock(resource);
    long millis = minimumHold.isZero() ? 0 : LeaseMillis.of(minimumHold);
    return storeTime(
        resource,
        /* durable= */ millis > 0,
        current ->
            LockScripts.holdAtLeast(current.connection(), keys, current.identity(), id, millis));
  }

  CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime, boolean durable) {
    LockKeys keys = shard.keys.lock(resource);
    long millis = LeaseMillis.of(leaseTime);
    if (durable && session.endingSoon().contains(id) && shard.grace.isPaused()) {
      // An awaited client may still use the old primary, on which the lease time ends as before.
      return CompletableFuture.failedFuture(shard.grace.pausedError(resource.name()));
    }
    return storeTime(
        resource,
        durable,
        current ->
            LockScripts.extendLeaseTime(
                current.connection(), keys, current.identity(), id, millis));
  }

  BatchExtender.Holder holder(ResourceId resource, RequestId id) {
    return ExtensionBatch.Holder.of(shard.keys.lock(resource), id);
  }

  CompletionStage<BitSet> extendLeaseTimes(List<BatchExtender.Extension> extensions) {
    ExtensionBatch batch = new ExtensionBatch(extensions);
    if (batch.includesAny(session.endingSoon()) && shard.grace.isPaused()) {
      // Separate calls refuse those, and extend the others.
      return CompletableFuture.completedFuture(new BitSet());
    }
    return session.call(
        /* lockName= */ "",
        new BitSet(),
        current ->
            batch
                .call(current.connection(), shard.keys, current.identity())
                .thenCompose(stored -> afterReplicationIf(!stored.isEmpty(), current, stored)));
  }

  private CompletionStage<HoldAnswer> storeTime(
      ResourceId resource,
      boolean durable,
      Function<SessionState, CompletionStage<ScriptResult<HoldAnswer>>> script) {
    return session.call(
        resource.name(),
        HoldAnswer.NOT_HOLDING,
        current ->
            script
                .apply(current)
                .thenApply(result ->
                    session.unwrapResult(current, resource.name(), HoldAnswer.NOT_HOLDING, result))
                .thenCompose(reply ->
                    afterReplicationIf(durable && reply == HoldAnswer.STORED, current, reply)));
  }

  private <T> CompletionStage<T> afterReplicationIf(
      boolean needed, SessionState stateAtSend, T reply) {
    return needed && shard.requiresReplicas
        ? stateAtSend
            .connection()
            .awaitReplication(shard.keys.replicationMarker())
            .thenApply(confirmed -> reply)
        : CompletableFuture.completedFuture(reply);
  }
}
