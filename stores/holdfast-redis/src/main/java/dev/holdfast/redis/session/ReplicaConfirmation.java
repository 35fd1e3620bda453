package dev.holdfast.redis.session;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.error.TooFewReplicasException;
import dev.holdfast.redis.flow.Window;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.store.support.ForwardingSessionListener;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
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
 * Lets grants and renewals of a session count only when enough replicas have them. Does nothing
 * when none are asked for.
 *
 * <p>A grant that was pushed is not told: the store is asked for the request again, and the answer
 * is confirmed and told. So what a server has pushed that is the primary no more is never confirmed
 * by its successor. A grant that too few replicas have is released before the client hears of the
 * refusal.
 *
 * <p>The engine does not know of that poll, so its release can overtake it, and the poll then
 * enters the request again. Such an orphan is released here: at once, and after a failure with each
 * reconnect and renewal. Only polls that were sent can leave one, and a window bounds those.
 *
 * <p>A renewal that is not confirmed fails, though it has extended the session where it arrived.
 * Replicas take all writes in one order, so that whoever has a grant has the renewals before it:
 * the session lives there as long as the last confirmed renewal says.
 */
public final class ReplicaConfirmation {

  private static final Logger LOGGER = System.getLogger(ReplicaConfirmation.class.getName());

  private static final int CALLS_IN_FLIGHT_MAX = 256;

  private final ShardContext shard;
  private final Map<RequestId, TrackedRequest> requests = new ConcurrentHashMap<>();
  private final Map<RequestId, Supplier<CompletionStage<?>>> orphans = new ConcurrentHashMap<>();

  /** Polls by their mark, and releases of orphans by their id. */
  private final Window<Object> calls = new Window<>(CALLS_IN_FLIGHT_MAX);

  private final AtomicLong confirmedRenewalNanos;

  /**
   * Whether a request's grant counts. Several confirmations of it can be in flight, one for a push
   * and one for the client's own call, and the first to finish decides for all: a grant is never
   * both handed out and released here.
   *
   * @param sequence of the confirmed grant; 0 if there is none
   * @param rejection why the request is being released; null unless it is
   */
  private record Decision(long sequence, @Nullable Throwable rejection) {
    static final Decision UNDECIDED = new Decision(0, null);

    Decision updatedBy(long granted, @Nullable Throwable failure) {
      if (rejection != null) {
        return this;
      }
      if (failure == null) {
        return new Decision(granted, null);
      }
      boolean rejected = sequence == 0 && isTooFewReplicas(failure);
      return rejected ? new Decision(0, failure) : this;
    }
  }

  /** What is known of a request that was made and not released. */
  private static final class TrackedRequest {

    private final Supplier<CompletionStage<?>> poll;
    private final AtomicReference<Decision> decision = new AtomicReference<>(Decision.UNDECIDED);

    // Each written by one thread at a time, in the order of the answers and messages.
    private volatile boolean othersWait;
    private volatile @Nullable Throwable refusal;

    /** Asks the store again, for what it says now. */
    private TrackedRequest(Supplier<CompletionStage<?>> poll) {
      this.poll = poll;
    }

    private Decision decision() {
      return Objects.requireNonNull(decision.get());
    }
  }

  /** For a session that is about to be opened. */
  public ReplicaConfirmation(ShardContext shard) {
    this.shard = shard;
    this.confirmedRenewalNanos = new AtomicLong(shard.context.time().nanos());
  }

  // ---- renewals ----------------------------------------------------------------------------

  /** A renewal was answered; it counts when it is confirmed. */
  CompletionStage<RenewAnswer> confirmRenewal(
      SessionState state, long sentNanos, RenewAnswer answer) {
    if (!shard.requiresReplicas || answer != RenewAnswer.RENEWED) {
      return CompletableFuture.completedFuture(answer);
    }
    releaseOrphans();
    return state
        .connection()
        .awaitReplicationOfKey(shard.keys.replicationMarker())
        .thenApply(
            confirmed -> {
              confirmedRenewalNanos.accumulateAndGet(sentNanos, (a, b) -> b - a > 0 ? b : a);
              return answer;
            });
  }

  /** From when the session's validity counts after an attachment, which nobody has confirmed. */
  public long validityStartNanos(long sentNanos) {
    return shard.requiresReplicas ? confirmedRenewalNanos.get() : sentNanos;
  }

  // ---- grants ------------------------------------------------------------------------------

  /**
   * Asks for a request.
   *
   * @param send sends it, with a lease time in milliseconds or 0, and has the answer confirmed
   */
  CompletionStage<RequestAnswer> track(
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
            id -> new TrackedRequest(() -> pollPushedGrant(session, request, () -> send.apply(0))));
    Throwable refusal = tracked.refusal;
    if (refusal != null) {
      // What was granted meanwhile was refused and released.
      tracked.refusal = null;
      return CompletableFuture.failedFuture(refusal);
    }
    return send.apply(leaseMillis)
        .thenApply(
            answer -> {
              // Only the engine's own call ends a request, so one without a mark has no owner.
              if (!isGrantedOrQueued(answer)) {
                untrack(request.id());
              }
              return answer;
            });
  }

  /** A message says that the request was granted. */
  private CompletionStage<?> pollPushedGrant(
      RedisSession session, Request request, Supplier<CompletionStage<RequestAnswer>> send) {
    SessionState stateAtSend = session.state();
    TrackedRequest tracked = requests.get(request.id());
    if (tracked == null) {
      return CompletableFuture.completedFuture(true);
    }
    return send.get()
        .whenComplete(
            (answer, failure) -> {
              if (requests.get(request.id()) != tracked) {
                if (failure != null || isGrantedOrQueued(answer)) {
                  orphans.put(
                      request.id(), () -> session.release(request.resource(), request.id()));
                  releaseOrphan(request.id());
                }
              } else if (answer instanceof RequestAnswer.Granted granted) {
                session
                    .events()
                    .forward(
                        listener -> {
                          if (session.state().isAttachedToSameConnection(stateAtSend)) {
                            listener.onGrant(request.id(), request.resource(), granted.grant());
                          }
                        });
              } else if (failure != null
                  && session.state().isAttachedToSameConnection(stateAtSend)) {
                Throwable cause = Futures.cause(failure);
                tracked.refusal = cause instanceof StoreRefusedException ? cause : null;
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
    calls.submit(
        id,
        () -> {
          Supplier<CompletionStage<?>> release = orphans.get(id);
          // With a mark, the request was made again and has an owner.
          if (release == null || requests.containsKey(id)) {
            orphans.remove(id);
            return CompletableFuture.completedFuture(true);
          }
          return release
              .get()
              .whenComplete(
                  (released, failure) -> {
                    if (failure == null) {
                      orphans.remove(id, release);
                    } else {
                      LOGGER.log(Level.DEBUG, "Releasing request " + id + " failed", failure);
                    }
                  });
        });
  }

  /** The request is being released. */
  void untrack(RequestId id) {
    TrackedRequest tracked = requests.remove(id);
    if (tracked != null) {
      calls.cancel(tracked);
    }
  }

  /**
   * The store has answered; a grant counts when it is confirmed.
   *
   * @param state what answered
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
      // This call may have entered the request again.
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
    Decision decision =
        tracked.decision.updateAndGet(previous -> previous.updatedBy(grant.sequence(), failure));
    Throwable rejection = decision.rejection();
    if (rejection != null) {
      return releaseIfUnconfirmed(rejection, release);
    }
    if (failure != null
        && !(decision.sequence() == grant.sequence() && isTooFewReplicas(failure))) {
      return CompletableFuture.failedFuture(failure);
    }
    // Somebody may have begun to wait meanwhile, and it is told only once.
    return CompletableFuture.completedFuture(
        new RequestAnswer.Granted(
            new Grant(grant.sequence(), grant.othersWait() || tracked.othersWait),
            granted.units()));
  }

  /** What too few replicas have is given back. When nobody can tell, the client asks again. */
  private static CompletionStage<RequestAnswer> releaseIfUnconfirmed(
      Throwable failure, Supplier<CompletionStage<?>> release) {
    Throwable cause = Futures.cause(failure);
    if (!(cause instanceof TooFewReplicasException)) {
      return CompletableFuture.failedFuture(failure);
    }
    return release
        .get()
        .handle(
            (released, releaseFailure) -> {
              // If it is not released, the client releases it again when it hears of the refusal.
              throw new CompletionException(cause);
            });
  }

  private static boolean isTooFewReplicas(Throwable failure) {
    return Futures.cause(failure) instanceof TooFewReplicasException;
  }

  // ---- messages ----------------------------------------------------------------------------

  /** Stands before a listener, and tells it of no grant that is not confirmed. */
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
        // To whoever does not wait for it, it is a grant to give back, or nothing new.
        super.onGrant(id, resource, grant);
        return;
      }
      calls.submit(tracked, tracked.poll);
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
        tracked.othersWait = true;
      }
      super.onOthersWait(id);
    }
  }
}
