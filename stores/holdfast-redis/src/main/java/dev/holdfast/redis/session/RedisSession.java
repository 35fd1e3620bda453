package dev.holdfast.redis.session;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.latch.LatchOperations;
import dev.holdfast.redis.layout.LeaseMillis;
import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.layout.PartyText;
import dev.holdfast.redis.script.AcknowledgeRevocation;
import dev.holdfast.redis.script.CloseSession;
import dev.holdfast.redis.script.HoldLock;
import dev.holdfast.redis.script.ReleaseLock;
import dev.holdfast.redis.script.RequestLock;
import dev.holdfast.redis.script.RequestLock.Units;
import dev.holdfast.redis.script.RequestLock.WaitMode;
import dev.holdfast.redis.script.SettleLock;
import dev.holdfast.redis.session.SessionState.Phase;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * A session in Redis. It sends its calls over the shard connection that it is attached to.
 *
 * <p>While it is not attached, only the reattachment is sent. Every call carries its connection's
 * epoch, so the scripts reject a call that arrives after a newer connection was attached.
 *
 * <p>Thread-safe: the state is one immutable record in an atomic reference.
 */
public final class RedisSession implements StoreSession {

  private final ShardContext shard;
  private final Duration ttl;
  private final SessionEventDispatcher events;
  private final ReplicaConfirmation replicaConfirmation;
  private final AtomicReference<SessionState> state;
  private final SessionSubscription subscription;
  private final SessionRenewal renewal;
  private final PermitOperations permitOperations;
  private final LatchOperations latchOperations;
  private final BatchAcquire batchAcquire;

  public RedisSession(
      ShardContext shard,
      Duration ttl,
      SessionEventDispatcher events,
      ReplicaConfirmation replicaConfirmation,
      SessionState opening) {
    this.shard = shard;
    this.ttl = ttl;
    this.events = events;
    this.replicaConfirmation = replicaConfirmation;
    this.state = new AtomicReference<>(opening);
    this.subscription = new SessionSubscription(shard, this);
    this.renewal = new SessionRenewal(shard, this, replicaConfirmation);
    this.permitOperations = new PermitOperations(shard, this);
    this.latchOperations = new LatchOperations(shard, this);
    this.batchAcquire = new BatchAcquire(shard, this);
  }

  @Override
  public String id() {
    return state().id();
  }

  @Override
  public Duration ttl() {
    return ttl;
  }

  public SessionEventDispatcher events() {
    return events;
  }

  public PushMessages messages() {
    return new PushMessages(events, shard.keys);
  }

  public SessionSubscription subscription() {
    return subscription;
  }

  public ReplicaConfirmation replicaConfirmation() {
    return replicaConfirmation;
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> held) {
    return renewal.renew(held);
  }

  @Override
  public Optional<HoldfastException> unavailable(String name) {
    Phase phase = state().phase();
    return phase == Phase.ATTACHED || phase == Phase.ENDED
        ? Optional.empty()
        : Optional.of(shard.detachedError(name));
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    return shard.outOfMemoryRetry.callWithRetry(this, () -> acquire(request));
  }

  private CompletionStage<RequestAnswer> acquire(Request request) {
    Units units = PermitOperations.unitsOf(request);
    boolean mayWait = request.mayWait() && units != Units.FREE;
    WaitMode waitMode = mayWait ? request.fair() ? WaitMode.FAIR : WaitMode.WAIT : WaitMode.ONCE;
    LockKeys keys = shard.keys.lock(request.resource());
    long leaseMillis = request.leaseTime().map(LeaseMillis::of).orElse(0L);
    String description = PartyText.ofRequest(request.thread(), request.note());
    return replicaConfirmation.track(
        this,
        request,
        leaseMillis,
        sentLeaseMillis ->
            sendAcquire(request, keys, units, sentLeaseMillis, waitMode, description));
  }

  private CompletionStage<RequestAnswer> sendAcquire(
      Request request,
      LockKeys keys,
      Units units,
      long leaseMillis,
      WaitMode waitMode,
      String description) {
    String id = request.id().value();
    return this.<RequestAnswer>call(
        request.resource().name(),
        new RequestAnswer.Gone(),
        current ->
            RequestLock.call(
                    current.connection(),
                    keys,
                    current.caller(),
                    id,
                    units,
                    leaseMillis,
                    waitMode,
                    description)
                .thenCompose(
                    reply ->
                        reply == RequestLock.Answer.Plain.MORE
                            ? sendAcquire(request, keys, units, leaseMillis, waitMode, description)
                            : replicaConfirmation.confirmGrant(
                                current,
                                request.id(),
                                subscription.compensateIfUnsubscribed(
                                    current.connection(),
                                    toRequestAnswer(current, request.resource(), reply)),
                                () -> release(request.resource(), keys, request.id(), false))));
  }

  private RequestAnswer toRequestAnswer(
      SessionState stateAtSend, ResourceId resource, RequestLock.Answer reply) {
    if (reply instanceof RequestLock.Answer.Granted granted) {
      shard.observeSequence(granted.sequence());
      return new RequestAnswer.Granted(new Grant(granted.sequence(), granted.othersWait()));
    }
    if (reply instanceof RequestLock.Answer.Shared shared) {
      shard.observeSequence(shared.sequence());
      return new RequestAnswer.Granted(
          new Grant(shared.sequence(), shared.othersWait()), shared.units());
    }
    if (reply instanceof RequestLock.Answer.TooLarge tooLarge) {
      return new RequestAnswer.TooLarge(tooLarge.permits());
    }
    if (reply instanceof RequestLock.Answer.Queued queued) {
      return new RequestAnswer.Queued(queued.place(), queued.holderRemaining());
    }
    return switch ((RequestLock.Answer.Plain) reply) {
      case REFUSED -> new RequestAnswer.Refused();
      case NOT_SET -> new RequestAnswer.NotSet();
      case GONE -> {
        markGone(stateAtSend);
        yield new RequestAnswer.Gone();
      }
      case EXHAUSTED -> throw shard.errors.sequenceExhausted(resource.name());
      case STALE -> throw staleConnectionError(resource.name());
      case MORE -> throw new IllegalStateException("Handled before");
    };
  }

  @Override
  public CompletionStage<List<RequestAnswer>> requestTogether(
      List<Request> requests, boolean allOrNone) {
    return shard.outOfMemoryRetry.callWithRetry(
        this, () -> batchAcquire.acquire(requests, allOrNone));
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return shard.outOfMemoryRetry.callWithRetry(this, () -> latchOperations.execute(request));
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    if (resource.kind() == ResourceKind.LATCH) {
      return latchOperations.cancelAwait(resource, id);
    }
    replicaConfirmation.untrack(id);
    return release(resource, shard.keys.lock(resource), id, false);
  }

  private CompletionStage<ReleaseAnswer> release(
      ResourceId resource, LockKeys keys, RequestId id, boolean foundBefore) {
    if (state().isEnded()) {
      return answerReleaseOfEndedSession(resource);
    }
    return call(
        resource.name(),
        new ReleaseAnswer(ReleaseAnswer.Outcome.GONE, false),
        current ->
            ReleaseLock.call(current.connection(), keys, current.caller(), id.value())
                .thenCompose(
                    reply -> onReleaseReply(current, resource, keys, id, foundBefore, reply)));
  }

  private CompletionStage<ReleaseAnswer> onReleaseReply(
      SessionState stateAtSend,
      ResourceId resource,
      LockKeys keys,
      RequestId id,
      boolean foundBefore,
      ReleaseLock.Answer reply) {
    if (reply instanceof ReleaseLock.Answer.Done done) {
      boolean found = foundBefore || done.found();
      if (done.after() == ReleaseLock.After.MORE) {
        return release(resource, keys, id, found);
      }
      return CompletableFuture.completedFuture(
          new ReleaseAnswer(
              found ? ReleaseAnswer.Outcome.RELEASED : ReleaseAnswer.Outcome.NOT_HOLDING,
              done.after() == ReleaseLock.After.HELD));
    }
    if (reply == ReleaseLock.Answer.Plain.STALE) {
      throw staleConnectionError(resource.name());
    }
    markGone(stateAtSend);
    return answerReleaseOfEndedSession(resource);
  }

  /** The request ended with the session. Only whether another client holds the lock is unknown. */
  private CompletionStage<ReleaseAnswer> answerReleaseOfEndedSession(ResourceId resource) {
    return shard
        .admin
        .inspectHead(resource)
        .thenApply(
            head ->
                new ReleaseAnswer(ReleaseAnswer.Outcome.GONE, !head.view().holders().isEmpty()));
  }

  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    LockKeys keys = shard.keys.lock(resource);
    return call(
        resource.name(),
        SettleAnswer.NOT_HOLDING,
        current ->
            SettleLock.call(
                    current.connection(),
                    keys,
                    current.caller(),
                    id.value(),
                    LeaseMillis.of(leaseTime))
                .thenApply(
                    reply ->
                        switch (reply) {
                          case SETTLED -> SettleAnswer.SETTLED;
                          case NOT_HOLDING -> SettleAnswer.NOT_HOLDING;
                          case GONE -> {
                            markGone(current);
                            yield SettleAnswer.NOT_HOLDING;
                          }
                          case STALE -> throw staleConnectionError(resource.name());
                        }));
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    LockKeys keys = shard.keys.lock(resource);
    long millis = minimum.isZero() ? 0 : LeaseMillis.of(minimum);
    return call(
        resource.name(),
        HoldAnswer.NOT_HOLDING,
        current ->
            HoldLock.call(current.connection(), keys, current.caller(), id.value(), millis)
                .thenApply(reply -> toHoldAnswer(current, resource, reply))
                .thenCompose(
                    reply ->
                        shard.requiresReplicas && millis > 0 && reply == HoldAnswer.STORED
                            ? current
                                .connection()
                                .awaitReplication(shard.keys.replicationMarker())
                                .thenApply(confirmed -> reply)
                            : CompletableFuture.completedFuture(reply)));
  }

  private HoldAnswer toHoldAnswer(
      SessionState stateAtSend, ResourceId resource, HoldLock.Answer reply) {
    if (reply == HoldLock.Answer.STALE) {
      throw staleConnectionError(resource.name());
    }
    if (reply == HoldLock.Answer.GONE) {
      markGone(stateAtSend);
    }
    return reply == HoldLock.Answer.STORED ? HoldAnswer.STORED : HoldAnswer.NOT_HOLDING;
  }

  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return permitOperations.shrink(resource, id, units);
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return shard.outOfMemoryRetry.callWithRetry(this, () -> permitOperations.changePermits(change));
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    return this.<AcknowledgeRevocation.Answer>call(
            "",
            AcknowledgeRevocation.Answer.GONE,
            current ->
                AcknowledgeRevocation.call(
                    current.connection(), shard.keys, current.caller(), id.value()))
        .thenAccept(
            reply -> {
              if (reply == AcknowledgeRevocation.Answer.STALE) {
                throw staleConnectionError("");
              }
            });
  }

  @Override
  public CompletionStage<Void> close() {
    return closeHolding(List.of());
  }

  @Override
  public CompletionStage<Void> closeHolding(Iterable<Known> unreleased) {
    events.close();
    SessionState before = state.getAndUpdate(current -> current.withPhase(Phase.ENDED));
    shard.sessionsByChannel.remove(shard.keys.channel(before.id()));
    if (before.isEnded()) {
      return CompletableFuture.completedFuture(null);
    }
    if (before.phase() != Phase.ATTACHED) {
      return CompletableFuture.failedFuture(shard.detachedError(""));
    }
    ShardConnection connection = before.connection();
    return translateFailure(
        before,
        "",
        CloseSession.call(connection, shard.keys, before.caller())
            .thenCompose(
                reply -> {
                  if (reply == CloseSession.Answer.STALE) {
                    throw staleConnectionError("");
                  }
                  return connection.subscriptions().awaitMessages();
                })
            .whenComplete(
                (closed, failure) ->
                    connection.subscriptions().unsubscribe(shard.keys.channel(before.id())))
            .thenCompose(
                closed -> shard.closedSessionCleanup.cleanUp(shard, connection, unreleased)));
  }

  /** Runs a call on the current connection, or returns {@code ifEnded} if the session has ended. */
  public <T> CompletionStage<T> call(
      String lockName, T ifEnded, Function<SessionState, CompletionStage<T>> call) {
    SessionState current = state();
    return switch (current.phase()) {
      case ATTACHED -> translateFailure(current, lockName, call.apply(current));
      case ENDED -> CompletableFuture.completedFuture(ifEnded);
      default -> CompletableFuture.failedFuture(shard.detachedError(lockName));
    };
  }

  private <T> CompletionStage<T> translateFailure(
      SessionState stateAtSend, String lockName, CompletionStage<T> reply) {
    return Futures.mapFailure(
        reply,
        cause ->
            shard.errors.forServer(stateAtSend.connection().server()).translate(cause, lockName));
  }

  public HoldfastException staleConnectionError(String lockName) {
    return shard.errors.unavailable(
        "rejected a command from a replaced connection", lockName, null);
  }

  public SessionState state() {
    return Objects.requireNonNull(state.get());
  }

  public boolean compareAndSetState(SessionState from, SessionState to) {
    return state.compareAndSet(from, to);
  }

  /**
   * Ends the session because the store reported it gone, unless its id has changed since the call.
   */
  public void markGone(SessionState stateAtSend) {
    while (true) {
      SessionState current = state();
      if (current.isEnded() || !current.id().equals(stateAtSend.id())) {
        return;
      }
      if (state.compareAndSet(current, current.withPhase(Phase.ENDED))) {
        String channel = shard.keys.channel(current.id());
        shard.sessionsByChannel.remove(channel);
        current.connection().subscriptions().unsubscribe(channel);
        events.onGone();
        return;
      }
    }
  }

  /** Switches to a newer connection. Returns the state to reattach from, or empty if not needed. */
  public Optional<SessionState> beginAttaching(ShardConnection connection) {
    while (true) {
      SessionState current = state();
      if (current.isEnded()
          || current.phase() == Phase.OPENING
          || connection.epoch() <= current.connection().epoch()) {
        return Optional.empty();
      }
      SessionState attaching = current.attachingTo(connection);
      if (state.compareAndSet(current, attaching)) {
        if (current.phase() == Phase.ATTACHED) {
          events.onDetached();
        }
        return Optional.of(attaching);
      }
    }
  }

  /** Detaches the session if it uses this connection. */
  public void onDisconnected(ShardConnection connection) {
    while (true) {
      SessionState current = state();
      if (current.isEnded()
          || current.phase() == Phase.DETACHED
          || current.connection() != connection) {
        return;
      }
      SessionState next =
          current.withPhase(current.phase() == Phase.OPENING ? Phase.ENDED : Phase.DETACHED);
      if (state.compareAndSet(current, next)) {
        if (current.phase() == Phase.ATTACHED) {
          events.onDetached();
        }
        return;
      }
    }
  }
}
