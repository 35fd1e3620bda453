package dev.holdfast.redis.redisson;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.flow.KeyRenewals;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.ExclusiveOnlySession;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Wraps a native session (a session in Holdfast's own layout), so that each grant also holds the
 * hash of Redisson's {@code RLock}.
 *
 * <p>A renewal succeeds only if it has extended the session and every hash, so no lease outlives
 * its hash. All state, including that of the requests, is confined to the event dispatcher; replies
 * and events pass through it in arrival order.
 */
public final class RedissonSession implements ExclusiveOnlySession {

  private final StoreSession nativeSession;
  private final RedissonSessionState state;
  private final KeyRenewals<RedissonRequest> renewals;

  private RedissonSession(StoreSession nativeSession, RedissonSessionState state) {
    this.nativeSession = nativeSession;
    this.state = state;
    this.renewals =
        new KeyRenewals<>(
            state.requests.values(),
            RedissonRequest::renew,
            state.events,
            state.context.time(),
            nativeSession.ttl());
  }

  /** Opens a native session and wraps it. */
  public static CompletionStage<StoreSession> open(
      HashCommands hashes,
      StoreContext context,
      SessionListener listener,
      Function<SessionListener, CompletionStage<StoreSession>> openNative) {
    RedissonSessionState state = new RedissonSessionState(hashes, context, listener);
    return openNative
        .apply(new NativeSessionListener(state))
        .thenApply(nativeSession -> new RedissonSession(nativeSession, state));
  }

  @Override
  public String id() {
    return nativeSession.id();
  }

  @Override
  public Duration ttl() {
    return nativeSession.ttl();
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> heldRequests) {
    return state.callOnDispatcher(() -> {
      state.renewalCount++;
      // Renew the native session first, so that an ended session extends no hash and a
      // revocation is not reported as a loss.
      return state
          .onDispatcher(nativeSession.renew(heldRequests))
          .thenCompose(result ->
              result == RenewAnswer.GONE
                  ? completedFuture(result)
                  : renewHashes().thenApply(renewed -> result));
    });
  }

  private CompletionStage<Void> renewHashes() {
    long sentNanos = state.context.time().nanos();
    return renewals.renew().thenRun(() -> state.renewalSlack.onRenewed(sentNanos));
  }

  @Override
  public Optional<HoldfastException> unavailable(String name) {
    return nativeSession.unavailable(name);
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    if (!ExclusiveOnlySession.isExclusiveLock(request)) {
      return refuse("shared locks", request.resource());
    }
    return state.callOnDispatcher(() ->
        state
            .requests
            .computeIfAbsent(
                request.id(), id -> new RedissonRequest(state, nativeSession, request, renewals))
            .request(request.leaseTime()));
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    return state.callOnDispatcher(() -> {
      RedissonRequest trackedRequest = state.requests.get(id);
      // A forced revocation releases another client's request, which this session does not
      // track. Sequence 0 matches any grant.
      return trackedRequest != null
          ? trackedRequest.release()
          : state
              .hashes
              .release(resource.name(), id, 0)
              .thenCompose(released -> nativeSession.release(resource, id));
    });
  }

  /** Starts the lease time of a request that was granted after a wait. */
  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return state.callOnDispatcher(() -> {
      RedissonRequest trackedRequest = state.requests.get(id);
      return trackedRequest == null
          ? completedFuture(SettleAnswer.NOT_HOLDING)
          : trackedRequest.startLeaseTime(leaseTime);
    });
  }

  @Override
  public CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return nativeSession
        .extendLeaseTime(resource, id, leaseTime)
        .thenCompose(result -> thenExtendHash(result, id, leaseTime, /* repeated= */ false));
  }

  @Override
  public CompletionStage<HoldAnswer> repeatExtension(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return nativeSession
        .repeatExtension(resource, id, leaseTime)
        .thenCompose(result -> thenExtendHash(result, id, leaseTime, /* repeated= */ true));
  }

  private CompletionStage<HoldAnswer> thenExtendHash(
      HoldAnswer nativeResult, RequestId id, Duration leaseTime, boolean repeated) {
    return thenChangeHash(nativeResult, id, it -> it.extendHashLeaseTime(leaseTime, repeated));
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return nativeSession
        .holdAtLeast(resource, id, minimum)
        .thenCompose(result -> thenChangeHash(result, id, it -> it.holdHashAtLeast(minimum)));
  }

  /** Applies a change that the native lock has stored to the hash too. */
  private CompletionStage<HoldAnswer> thenChangeHash(
      HoldAnswer nativeResult,
      RequestId id,
      Function<RedissonRequest, CompletionStage<Boolean>> change) {
    if (nativeResult != HoldAnswer.STORED) {
      return completedFuture(nativeResult);
    }
    return state.callOnDispatcher(() -> {
      RedissonRequest trackedRequest = state.requests.get(id);
      return trackedRequest == null
          ? completedFuture(HoldAnswer.NOT_HOLDING)
          : change
              .apply(trackedRequest)
              .thenApply(held -> held ? HoldAnswer.STORED : HoldAnswer.NOT_HOLDING);
    });
  }

  /** Acknowledges the revocation of a request. */
  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    return nativeSession.acknowledge(id);
  }

  @Override
  public CompletionStage<Void> publishActivity(String report) {
    return nativeSession.publishActivity(report);
  }

  @Override
  public CompletionStage<Void> close() {
    return state.callOnDispatcher(() -> {
      state.events.close();
      CompletionStage<Void> hashes =
          Futures.forEach(state.requests.values(), RedissonRequest::close);
      state.requests.clear();
      // Releases in flight still need the session. A hash that cannot be released expires.
      return hashes.handle((released, failure) -> true).thenCompose(done -> nativeSession.close());
    });
  }

  @Override
  public StoreRefusedException unsupported(String feature, String lockName) {
    return state
        .hashes
        .errors()
        .refused("layout=redisson supports only exclusive locks", lockName, null);
  }
}
