package dev.holdfast.redis.session;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.error.TooFewReplicasException;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.store.support.ForwardingSessionListener;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Accepts a session's grants and renewals only once enough replicas have them, if the address sets
 * {@code minReplicas}. Under Sentinel or in a Cluster, it also accepts a renewal only from a
 * confirmed primary.
 *
 * <p>A grant that arrives by pub/sub is not reported directly. Instead, the request is resent, and
 * the grant in the reply is reported once the replicas confirm it. A new primary therefore never
 * confirms a grant that was published by the former primary. If too few replicas confirm a grant,
 * it is released and the request fails.
 *
 * <p>The engine (the store-independent lock client) is unaware of the resend, so a release by the
 * engine can overtake it. The resend then re-creates the request as an orphan, which has no owner.
 * This class releases an orphan immediately and, if that fails, retries on each reconnect and
 * renewal. The number of orphans is bounded, because only resends in flight can create them.
 *
 * <p>An unconfirmed renewal fails, although it has extended the session on the primary. Replication
 * is ordered, so a replica that has a grant also has all earlier renewals. On that replica, the
 * session therefore lasts at least a TTL from the last confirmed renewal.
 */
public final class ReplicaConfirmation {

  private static final Logger LOGGER = System.getLogger(ReplicaConfirmation.class.getName());

  private static final int CALLS_IN_FLIGHT_MAX = 256;

  private final ShardContext shard;
  private final Map<RequestId, TrackedRequest> requests = new ConcurrentHashMap<>();
  private final Map<RequestId, Supplier<CompletionStage<?>>> orphans = new ConcurrentHashMap<>();

  /** Resends, keyed by tracked request, and releases of orphans, keyed by request id. */
  private final CallLimiter backgroundCalls = new CallLimiter(CALLS_IN_FLIGHT_MAX);

  private final AtomicLong confirmedRenewalNanos;

  /**
   * Whether a request's grant is accepted. Two confirmations can be in flight: one for a published
   * grant and one for the engine's own call. The first to finish decides for both, so this class
   * never both reports and releases a grant.
   *
   * @param sequence the sequence of the confirmed grant; 0 if there is none
   * @param rejection the reason for releasing the request; null unless it is being released
   */
  private record GrantDecision(long sequence, @Nullable Throwable rejection) {
    static final GrantDecision UNDECIDED = new GrantDecision(0, null);

    GrantDecision updatedBy(long granted, @Nullable Throwable failure) {
      if (rejection != null) {
        return this;
      }
      if (failure == null) {
        return new GrantDecision(granted, null);
      }
      boolean rejected = sequence == 0 && isTooFewReplicas(failure);
      return rejected ? new GrantDecision(0, failure) : this;
    }
  }

  /** The state of a request that was sent and not yet released. */
  private static final class TrackedRequest {

    private final Supplier<CompletionStage<?>> resend;
    private final AtomicReference<GrantDecision> decision =
        new AtomicReference<>(GrantDecision.UNDECIDED);

    // Each of these two fields is written by one thread at a time, in the order of replies and
    // messages.
    private volatile boolean contended;
    private volatile @Nullable Throwable refusal;

    private TrackedRequest(Supplier<CompletionStage<?>> resend) {
      this.resend = resend;
    }

    private GrantDecision decision() {
      return Objects.requireNonNull(decision.get());
    }
  }

  /**
   * Must be created before the session is opened, because the session's TTL is counted from now
   * until a renewal is confirmed.
   */
  public ReplicaConfirmation(ShardContext shard) {
    this.shard = shard;
    this.confirmedRenewalNanos = new AtomicLong(shard.storeContext.time().nanos());
  }

  // ---- renewals ----------------------------------------------------------------------------

  /** Waits for the confirmation of a successful renewal. */
  CompletionStage<RenewAnswer> confirmRenewal(
      SessionState state, Duration ttl, long sentNanos, RenewAnswer answer) {
    if (!confirmsRenewals() || answer != RenewAnswer.RENEWED) {
      return CompletableFuture.completedFuture(answer);
    }
    releaseOrphans();
    CompletionStage<Void> replicated =
        shard.requiresReplicas
            ? state.connection().awaitReplicationOfKey(shard.keys.replicationMarker())
            : CompletableFuture.completedFuture(null);
    Duration validity = ttl.minusNanos(sentNanos - confirmedRenewalNanos.get());
    Duration patience = validity.isNegative() ? Duration.ZERO : validity.dividedBy(8);
    return replicated
        .thenCompose(done -> shard.confirmPrimary(state.connection(), patience))
        .thenApply(confirmed -> {
          confirmedRenewalNanos.accumulateAndGet(sentNanos, (a, b) -> b - a > 0 ? b : a);
          return answer;
        });
  }

  private boolean confirmsRenewals() {
    return shard.requiresReplicas || shard.confirmsPrimary;
  }

  /**
   * Returns the time from which the session's TTL is counted after a reattachment. Nobody confirms
   * a reattachment, so if renewals need a confirmation, this is the time of the last confirmed one.
   */
  public long validityStartNanos(long sentNanos) {
    return confirmsRenewals() ? confirmedRenewalNanos.get() : sentNanos;
  }

  // ---- grants ------------------------------------------------------------------------------

  /**
   * Sends a request, and tracks it until it is released.
   *
   * @param send sends the request with a lease time in milliseconds, or 0, and confirms the reply
   */
  CompletionStage<RequestAnswer> sendAndTrack(
      RedisSession session,
      Request request,
      long leaseMillis,
      LongFunction<CompletionStage<RequestAnswer>> send) {
    if (!shard.requiresReplicas) {
      return send.apply(leaseMillis);
    }
    TrackedRequest tracked =
        requests.computeIfAbsent(
            request.id(),
            id ->
                new TrackedRequest(
                    () -> resendToConfirmGrant(session, request, () -> send.apply(0))));
    Throwable refusal = tracked.refusal;
    if (refusal != null) {
      // A grant arrived by pub/sub after the engine's last call, and was released because too few
      // replicas confirmed it. Report that failure now.
      tracked.refusal = null;
      return CompletableFuture.failedFuture(refusal);
    }
    return send.apply(leaseMillis)
        .thenApply(answer -> {
          // Only the engine's own calls stop the tracking, so an untracked request has no
          // owner.
          if (!isGrantedOrQueued(answer)) {
            untrack(request.id());
          }
          return answer;
        });
  }

  /**
   * Resends a request whose grant arrived by pub/sub, and reports the result once the replicas
   * confirm it.
   */
  private CompletionStage<?> resendToConfirmGrant(
      RedisSession session, Request request, Supplier<CompletionStage<RequestAnswer>> send) {
    SessionState stateAtSend = session.state();
    TrackedRequest tracked = requests.get(request.id());
    if (tracked == null) {
      return CompletableFuture.completedFuture(true);
    }
    return send.get()
        .whenComplete((answer, failure) -> {
          if (requests.get(request.id()) != tracked) {
            if (failure != null || isGrantedOrQueued(answer)) {
              orphans.put(request.id(), () -> session.release(request.resource(), request.id()));
              releaseOrphan(request.id());
            }
          } else if (answer instanceof RequestAnswer.Granted granted) {
            session
                .events()
                .forward(listener -> {
                  if (session.state().isAttachedToSameConnection(stateAtSend)) {
                    listener.onGrant(request.id(), request.resource(), granted.grant());
                  }
                });
          } else if (failure != null && session.state().isAttachedToSameConnection(stateAtSend)) {
            Throwable cause = Futures.cause(failure);
            tracked.refusal = cause instanceof StoreRefusedException ? cause : null;
            // Makes the engine resend the request, and so receive the refusal or retry.
            session.events().onRefused(request.id());
          }
        });
  }

  private static boolean isGrantedOrQueued(@Nullable RequestAnswer answer) {
    return answer instanceof RequestAnswer.Granted || answer instanceof RequestAnswer.Queued;
  }

  private void releaseOrphans() {
    orphans.keySet().forEach(this::releaseOrphan);
  }

  private void releaseOrphan(RequestId id) {
    backgroundCalls.submit(
        id,
        () -> {
          Supplier<CompletionStage<?>> release = orphans.get(id);
          // If it is tracked, the request was sent again and has an owner.
          if (release == null || requests.containsKey(id)) {
            orphans.remove(id);
            return CompletableFuture.completedFuture(true);
          }
          return release
              .get()
              .whenComplete((released, failure) -> {
                if (failure == null) {
                  orphans.remove(id, release);
                } else {
                  LOGGER.log(Level.DEBUG, "Releasing request " + id + " failed", failure);
                }
              });
        });
  }

  /** Stops tracking a request that is being released. */
  void untrack(RequestId id) {
    TrackedRequest tracked = requests.remove(id);
    if (tracked != null) {
      backgroundCalls.cancel(tracked);
    }
  }

  /**
   * Waits for the replicas to confirm a grant. Other results are returned unchanged.
   *
   * @param state the session state in which the request was sent
   * @param release releases the request
   */
  CompletionStage<RequestAnswer> confirmGrant(
      SessionState state,
      RequestId id,
      RequestAnswer answer,
      Supplier<CompletionStage<?>> release) {
    TrackedRequest tracked = requests.get(id);
    Throwable rejection = tracked == null ? null : tracked.decision().rejection();
    if (rejection != null) {
      // The request is being released as unconfirmed, but this call may have re-created it, so
      // release it again.
      return releaseIfUnconfirmed(rejection, release);
    }
    if (!shard.requiresReplicas || !(answer instanceof RequestAnswer.Granted granted)) {
      return CompletableFuture.completedFuture(answer);
    }
    if (tracked != null && tracked.decision().sequence() == granted.grant().sequence()) {
      return CompletableFuture.completedFuture(answer);
    }
    return state
        .connection()
        .awaitReplication(shard.keys.replicationMarker())
        .handle((confirmed, failure) -> decide(tracked, granted, failure, release))
        .thenCompose(Function.identity());
  }

  private static CompletionStage<RequestAnswer> decide(
      @Nullable TrackedRequest tracked,
      RequestAnswer.Granted granted,
      @Nullable Throwable failure,
      Supplier<CompletionStage<?>> release) {
    if (tracked == null) {
      return failure == null
          ? CompletableFuture.completedFuture(granted)
          : releaseIfUnconfirmed(failure, release);
    }
    Grant grant = granted.grant();
    GrantDecision decision =
        tracked.decision.updateAndGet(previous -> previous.updatedBy(grant.sequence(), failure));
    Throwable rejection = decision.rejection();
    if (rejection != null) {
      return releaseIfUnconfirmed(rejection, release);
    }
    if (failure != null
        && !(decision.sequence() == grant.sequence() && isTooFewReplicas(failure))) {
      return CompletableFuture.failedFuture(failure);
    }
    // Another request may have queued during the confirmation. The server reports contention only
    // once, so include it here.
    return CompletableFuture.completedFuture(
        new RequestAnswer.Granted(
            new Grant(grant.sequence(), grant.othersWait() || tracked.contended), granted.units()));
  }

  /**
   * Releases a grant if too few replicas confirmed it. Any other failure leaves the outcome
   * unknown, so the grant is kept and the engine retries.
   */
  private static CompletionStage<RequestAnswer> releaseIfUnconfirmed(
      Throwable failure, Supplier<CompletionStage<?>> release) {
    Throwable cause = Futures.cause(failure);
    if (!(cause instanceof TooFewReplicasException)) {
      return CompletableFuture.failedFuture(failure);
    }
    return release
        .get()
        .handle((released, releaseFailure) -> {
          // If this release fails, the engine releases the request when it sees the refusal.
          throw new CompletionException(cause);
        });
  }

  private static boolean isTooFewReplicas(Throwable failure) {
    return Futures.cause(failure) instanceof TooFewReplicasException;
  }

  // ---- messages ----------------------------------------------------------------------------

  /** Wraps a listener so that it receives only confirmed grants. */
  public SessionListener withholdingUnconfirmedGrants(SessionListener listener) {
    return shard.requiresReplicas ? new UnconfirmedGrantFilter(listener) : listener;
  }

  private final class UnconfirmedGrantFilter extends ForwardingSessionListener {

    private UnconfirmedGrantFilter(SessionListener listener) {
      super(listener);
    }

    @Override
    public void onGrant(RequestId id, ResourceId resource, Grant grant) {
      TrackedRequest tracked = requests.get(id);
      if (tracked == null || tracked.decision().sequence() != 0) {
        // No confirmation is needed: the engine either has this grant already or will release it.
        super.onGrant(id, resource, grant);
        return;
      }
      backgroundCalls.submit(tracked, tracked.resend);
    }

    @Override
    public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
      releaseOrphans();
      super.onAttached(sentNanos, processChanged, missing);
    }

    @Override
    public void onOthersWait(RequestId id) {
      TrackedRequest tracked = requests.get(id);
      if (tracked != null) {
        tracked.contended = true;
      }
      super.onOthersWait(id);
    }
  }
}
