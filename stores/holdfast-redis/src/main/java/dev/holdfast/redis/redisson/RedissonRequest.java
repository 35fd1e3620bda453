package dev.holdfast.redis.redisson;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.flow.KeyRenewals;
import dev.holdfast.redis.script.HashScripts.ExpireReply;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One lock request with {@code layout=redisson}. It waits first for the <i>native</i> lock (in
 * Holdfast's own layout), then for the Redis hash of Redisson's {@code RLock}, and is granted once
 * it has both.
 *
 * <p>The caller is the <i>engine</i>, the store-independent part of the client.
 *
 * <p>Confined to the session's event dispatcher, a serial executor. Attempts and releases run
 * sequentially, so a release never overtakes an attempt that a notification has started.
 */
final class RedissonRequest {

  /**
   * Delays the native release, so that a notified Redisson waiter, which is not in the native
   * queue, can acquire the hash first.
   */
  private static final Duration REDISSON_HEAD_START = Duration.ofMillis(10);

  /**
   * The delay before a holder subscribes to forced unlocks. For shorter leases, the subscription is
   * not worth its cost.
   */
  private static final Duration WATCH_DELAY = Duration.ofMillis(100);

  private final RedissonSessionState state;
  private final StoreSession nativeSession;
  private final Request request;
  private final KeyRenewals<RedissonRequest> renewals;
  private final ReleaseWatch watch;
  private CompletionStage<?> lastOperation = completedFuture(true);
  // Null while there is no native grant.
  private @Nullable HashLease hash;
  private boolean granted;
  private boolean retryQueued;
  private boolean cancelled;
  // What earlier attempts to release did, because a repeated release finds nothing there.
  private boolean hashMayBeReleased;
  private boolean nativeReleased;

  RedissonRequest(
      RedissonSessionState state,
      StoreSession nativeSession,
      Request request,
      KeyRenewals<RedissonRequest> renewals) {
    this.state = state;
    this.nativeSession = nativeSession;
    this.renewals = renewals;
    // The lease time must not run while Redisson still has the hash, so it is applied only after
    // the grant.
    this.request = request.withoutLeaseTime();
    this.watch = new ReleaseWatch(state, request.resource().name(), this::retryOrVerify);
  }

  private <T> CompletionStage<T> enqueue(Supplier<CompletionStage<T>> operation) {
    CompletionStage<T> result =
        lastOperation.handle((value, failure) -> true).thenCompose(previous -> operation.get());
    lastOperation = result;
    return result;
  }

  CompletionStage<RequestAnswer> request(Optional<Duration> leaseTime) {
    return enqueue(() ->
        attempt()
            .thenApply(result -> {
              if (result instanceof RequestAnswer.Granted) {
                // If this fails, the engine's own timer still ends the lease.
                leaseTime.ifPresent(this::startLeaseTime);
              } else if (!(result instanceof RequestAnswer.Queued)) {
                cancel();
                unregister();
              }
              return result;
            }));
  }

  /**
   * Retries or verifies the request. Called when the native lock or the hash may have become
   * available, or a held hash may have been deleted.
   */
  void retryOrVerify() {
    if (!cancelled) {
      state.runInBackground(this, () -> granted ? verify() : retry());
    }
  }

  private CompletionStage<Boolean> retry() {
    if (retryQueued) {
      return completedFuture(true);
    }
    retryQueued = true;
    return enqueue(() -> {
      retryQueued = false;
      return granted || cancelled || state.events.hasEnded()
          ? completedFuture(true)
          : attempt()
              .whenComplete((result, failure) -> reportRetryResult(result))
              .thenApply(result -> true);
    });
  }

  private void reportRetryResult(@Nullable RequestAnswer result) {
    if (cancelled || result instanceof RequestAnswer.Queued) {
      return;
    }
    if (result instanceof RequestAnswer.Granted grantedResult) {
      state.events.deliverNow(
          listener -> listener.onGrant(request.id(), request.resource(), grantedResult.grant()));
    } else {
      // Despite its name, onRefused only makes the engine resend the request. The engine then
      // retries or reports the failure.
      state.events.deliverNow(listener -> listener.onRefused(request.id()));
    }
  }

  /**
   * Tries to acquire both the native lock and the hash. Every attempt verifies the native grant,
   * because it may have been lost during the wait. If the request already has that grant, it tries
   * the hash before verifying; otherwise Redisson's waiters would always be one round trip ahead.
   */
  private CompletionStage<RequestAnswer> attempt() {
    if (!granted && renewals.isOverloaded()) {
      return failedFuture(
          KeyRenewals.overloadError(request.resource().name(), state.hashes.address()));
    }
    long disconnectsAtStart = state.disconnectCount;
    return hash == null || granted
        ? requestNative(disconnectsAtStart)
        : acquire(hash).thenCompose(done -> requestNative(disconnectsAtStart));
  }

  private CompletionStage<RequestAnswer> requestNative(long disconnectsAtStart) {
    return state
        .onDispatcher(nativeSession.request(request))
        .thenCompose(result -> {
          if (!(result instanceof RequestAnswer.Granted nativeGrant)) {
            dropHash();
            return completedFuture(result);
          }
          if (hash != null && hash.sequence() == nativeGrant.grant().sequence()) {
            return toRequestAnswer(hash, disconnectsAtStart);
          }
          dropHash();
          HashLease newHash =
              new HashLease(state, request, nativeGrant.grant().sequence(), nativeSession.ttl());
          hash = newHash;
          return acquire(newHash).thenCompose(done -> toRequestAnswer(newHash, disconnectsAtStart));
        });
  }

  private CompletionStage<Void> acquire(HashLease target) {
    return target
        .acquire()
        .thenAccept(attempt -> {
          if (!target.isHeld() && request.mayWait() && !cancelled) {
            watch.start(attempt.connection(), attempt.holderRemaining().orElse(Duration.ZERO));
          }
        });
  }

  private CompletionStage<RequestAnswer> toRequestAnswer(
      HashLease current, long disconnectsAtStart) {
    if (disconnectsAtStart != state.disconnectCount) {
      // A failover may have lost the native grant. Recovery would not detect that, because the
      // engine does not yet list the request as held.
      return failedFuture(
          state
              .hashes
              .errors()
              .unavailable(
                  "was disconnected while the lock was being acquired",
                  request.resource().name(),
                  null));
    }
    if (current.isHeld()) {
      granted = true;
      renewals.onHeld(this);
      watch.stop();
      watch.schedule(this::subscribeToForcedUnlock, WATCH_DELAY);
      // Redisson's waiters cannot be observed, so always report contention. That limits how often
      // this client hands the lock off between its own threads.
      return completedFuture(
          new RequestAnswer.Granted(new Grant(current.sequence(), /* othersWait= */ true)));
    }
    return request.mayWait()
        ? completedFuture(new RequestAnswer.Queued(1, nativeSession.ttl()))
        : releaseNative().thenApply(released -> new RequestAnswer.Refused());
  }

  /**
   * Releases the hash after the native grant is lost. If the release fails, the hash expires or is
   * replaced.
   */
  private void dropHash() {
    if (granted) {
      granted = false;
      reportLoss();
    }
    watch.stop();
    releaseHash();
    hash = null;
  }

  /**
   * Extends the hash. A successful session renewal implies that every lease was extended, so a
   * lease that is not extended is reported as lost.
   */
  CompletionStage<?> renew() {
    if (hash != null && isHolding(hash) && hash.isExpired()) {
      reportLoss();
      return completedFuture(true);
    }
    return extend();
  }

  private CompletionStage<?> extend() {
    HashLease current = hash;
    if (current == null || cancelled) {
      return completedFuture(true);
    }
    return current
        .renew()
        .thenAccept(held -> {
          if (!isHolding(current)) {
            return;
          }
          if (held) {
            // Subscribe again, because the connection may have been replaced.
            watch.schedule(this::subscribeToForcedUnlock, WATCH_DELAY);
          } else {
            reportLoss();
          }
        });
  }

  private boolean isHolding(HashLease current) {
    return granted && !cancelled && hash == current;
  }

  /**
   * Subscribes to the lock's release messages, to notice if Redisson force-unlocks it. Best effort,
   * like {@link #verify}: if it fails, the next renewal detects the loss.
   */
  private void subscribeToForcedUnlock() {
    state.runInBackground(
        watch,
        () ->
            state
                .onDispatcher(state.hashes.connectionFor(request.resource().name()))
                .thenCompose(connection ->
                    granted && !cancelled ? watch.subscribe(connection) : completedFuture(null)));
  }

  private CompletionStage<Boolean> verify() {
    HashLease current = hash;
    if (current == null || cancelled) {
      return completedFuture(false);
    }
    return current
        .verify()
        // Renew the native session first: if the cause is a revocation, it is then reported as a
        // revocation rather than a loss.
        .thenCompose(held ->
            held
                ? completedFuture(true)
                : state.onDispatcher(nativeSession.renew()).thenApply(result -> false))
        .thenApply(held -> {
          if (!held && isHolding(current)) {
            reportLoss();
          }
          return held;
        });
  }

  private void reportLoss() {
    state.events.deliverNow(listener -> listener.onMissing(Set.of(request.id())));
  }

  CompletionStage<SettleAnswer> startLeaseTime(Duration leaseTime) {
    if (hash == null || !granted) {
      return completedFuture(SettleAnswer.NOT_HOLDING);
    }
    hash.setLeaseTime(leaseTime);
    return state
        .onDispatcher(nativeSession.settle(request.resource(), request.id(), leaseTime))
        .thenCombine(extend(), (result, renewed) -> result)
        .whenComplete((result, failure) -> {
          if (result == SettleAnswer.NOT_HOLDING) {
            // The engine sends no release after NOT_HOLDING. Reporting a loss makes it send
            // one, which deletes the hash.
            reportLoss();
          }
        });
  }

  CompletionStage<Boolean> holdHashAtLeast(Duration minimum) {
    return hash == null || !granted ? completedFuture(false) : hash.holdAtLeast(minimum);
  }

  CompletionStage<Boolean> extendHashLeaseTime(Duration leaseTime, boolean repeated) {
    return hash == null || !isHolding(hash)
        ? completedFuture(false)
        : hash.extendLeaseTime(leaseTime, repeated);
  }

  /** Releases the hash and then, even if that fails, the native lock. */
  CompletionStage<ReleaseAnswer> release() {
    cancel();
    return enqueue(() -> {
      // If the request was never granted, ignore a failed release and let the hash expire.
      CompletionStage<ExpireReply> hashRelease =
          granted ? releaseHash() : releaseHash().exceptionally(failure -> ExpireReply.NONE);
      return hashRelease
          .handle((result, failure) -> {
            hashMayBeReleased |=
                failure == null
                    ? result.wasHeld()
                    : !RedisErrors.isSlotMigrating(failure) && !RedisErrors.isReplicaError(failure);
            return result == ExpireReply.NOTIFIED;
          })
          .thenCompose(notified -> notified ? yieldToRedisson() : completedFuture(true))
          .thenCompose(ready -> releaseNative())
          .thenApply(result -> {
            nativeReleased |= result.outcome() == ReleaseAnswer.Outcome.RELEASED;
            return result;
          })
          .thenCombine(hashRelease, this::toReleaseAnswer);
    });
  }

  private void unregister() {
    state.requests.remove(request.id(), this);
    renewals.onRemoved(this);
  }

  private ReleaseAnswer toReleaseAnswer(ReleaseAnswer result, ExpireReply hashReply) {
    unregister();
    ReleaseAnswer.Outcome outcome = result.outcome();
    if (nativeReleased && outcome != ReleaseAnswer.Outcome.GONE) {
      // If the native lock was still held but the hash was not, the lease had been lost.
      boolean lost = granted && !hashMayBeReleased;
      outcome = lost ? ReleaseAnswer.Outcome.NOT_HOLDING : ReleaseAnswer.Outcome.RELEASED;
    }
    return new ReleaseAnswer(outcome, result.heldByOther() || hashReply == ExpireReply.OTHER);
  }

  private CompletionStage<Boolean> yieldToRedisson() {
    CompletableFuture<Boolean> elapsed = new CompletableFuture<>();
    state.schedule(() -> elapsed.complete(true), REDISSON_HEAD_START);
    return elapsed;
  }

  /** Releases only the hash. Used when the native lock needs no release, as on session close. */
  CompletionStage<?> close() {
    cancel();
    return enqueue(this::releaseHash);
  }

  /** Like {@link #close}, in the background: a failover can end thousands of requests at once. */
  void abandon() {
    cancel();
    state.runInBackground(this, () -> enqueue(this::releaseHash));
  }

  private void cancel() {
    cancelled = true;
    watch.stop();
    state.cancelBackgroundTask(this);
    state.cancelBackgroundTask(watch);
  }

  private CompletionStage<ExpireReply> releaseHash() {
    return hash == null ? completedFuture(ExpireReply.NONE) : hash.release();
  }

  private CompletionStage<ReleaseAnswer> releaseNative() {
    return state.onDispatcher(nativeSession.release(request.resource(), request.id()));
  }
}
