package dev.holdfast.redis.session;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.connection.RenewalSlack;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.latch.LatchOperations;
import dev.holdfast.redis.latch.SessionScriptRunner;
import dev.holdfast.redis.script.ScriptResult;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.redis.script.SessionIdentity;
import dev.holdfast.redis.script.SessionScripts;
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
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.BatchExtender;
import dev.holdfast.store.support.ForwardingSessionListener;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.ReclaimingListener;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * A session in Redis: the expiring registration that owns a client's locks and waiting requests in
 * one shard. It sends its calls over the shard connection that it is attached to.
 *
 * <p>While it is not attached, calls fail and only the reattachment commands are sent. Every call
 * carries its connection's epoch, a number that increases with each reconnect, so the scripts
 * reject a call that arrives after a newer connection was attached.
 *
 * <p>Thread-safe: the state is one immutable record in an atomic reference.
 */
public final class RedisSession implements StoreSession, BatchExtender, SessionScriptRunner {

  private final ShardContext shard;
  private final Duration ttl;
  private final SessionEventDispatcher events;
  private final ReclaimingListener holder;
  private final ReplicaConfirmation replicaConfirmation;
  private final BiConsumer<RedisSession, SessionState> recovery;
  private final AtomicReference<SessionState> state;
  private final SessionSubscription subscription;
  private final RenewalSlack renewalSlack;
  private final SessionRenewal renewal;
  private final PendingReleases pendingReleases = new PendingReleases();

  /** The leases for which a reclaim was sent since the session was last attached. */
  private final Set<RequestId> reclaiming = ConcurrentHashMap.newKeySet();

  /** The leases that, at the last recovery, could end while clients trust an old primary. */
  private final Set<RequestId> endingSoon = ConcurrentHashMap.newKeySet();

  private final RestoredLeaseTimes restoredLeaseTimes = new RestoredLeaseTimes();

  private final LockOperations lockOperations;
  private final PermitOperations permitOperations;
  private final LatchOperations latchOperations;
  private final MultiLockAcquire multiLockAcquire;

  public RedisSession(
      ShardContext shard,
      Duration ttl,
      SessionEventDispatcher events,
      ReclaimingListener holder,
      ReplicaConfirmation replicaConfirmation,
      BiConsumer<RedisSession, SessionState> recovery,
      SessionState opening) {
    this.shard = shard;
    this.ttl = ttl;
    this.events = events;
    this.holder = holder;
    this.replicaConfirmation = replicaConfirmation;
    this.recovery = recovery;
    this.state = new AtomicReference<>(opening);
    this.subscription = new SessionSubscription(shard, this);
    this.renewalSlack = new RenewalSlack(shard.storeContext.time());
    this.renewal = new SessionRenewal(shard, this, replicaConfirmation);
    this.lockOperations = new LockOperations(shard, this, replicaConfirmation);
    this.permitOperations = new PermitOperations(shard, this);
    this.latchOperations = new LatchOperations(shard.keys, this, shard::observeSequence);
    this.multiLockAcquire = new MultiLockAcquire(shard, this);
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

  public ReclaimingListener holder() {
    return holder;
  }

  public Set<RequestId> reclaiming() {
    return reclaiming;
  }

  public Set<RequestId> endingSoon() {
    return endingSoon;
  }

  public RestoredLeaseTimes restoredLeaseTimes() {
    return restoredLeaseTimes;
  }

  public PushMessages messages() {
    return new PushMessages(events, shard.keys);
  }

  /**
   * For the messages of a channel. A grant that is delayed until a recovery has begun is dropped,
   * because the recovery would verify the request only as a waiter.
   */
  public PushMessages messages(String channel) {
    SessionListener withoutLateGrants =
        new ForwardingSessionListener(events) {
          @Override
          public void onGrant(RequestId id, ResourceId resource, Grant grant) {
            events.forward(listener -> {
              if (channel.endsWith(state().latestId())) {
                listener.onGrant(id, resource, grant);
              }
            });
          }
        };
    return new PushMessages(withoutLateGrants, shard.keys);
  }

  public PendingReleases pendingReleases() {
    return pendingReleases;
  }

  public SessionSubscription subscription() {
    return subscription;
  }

  public ReplicaConfirmation replicaConfirmation() {
    return replicaConfirmation;
  }

  public RenewalSlack renewalSlack() {
    return renewalSlack;
  }

  /** Returns the runner for calls that keep this session's leases. */
  public ScriptRunner renewalRunner(ShardConnection connection) {
    return renewalSlack.runner(connection, ttl);
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> heldRequests) {
    return renewal.renew(heldRequests);
  }

  /** Returns the error with which a call would fail without being sent; empty if it can be sent. */
  @Override
  public Optional<HoldfastException> unavailable(String name) {
    Phase phase = state().phase();
    return phase == Phase.ATTACHED || phase == Phase.ENDED
        ? shard.grace.failure(name)
        : Optional.of(shard.detachedError(name));
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    Optional<HoldfastException> paused = shard.grace.failure(request.resource().name());
    return paused.isPresent()
        ? CompletableFuture.failedFuture(paused.get())
        : shard.outOfMemoryRetry.callWithRetry(this, () -> lockOperations.acquire(request));
  }

  /** Requests several locks at once, without waiting. */
  @Override
  public CompletionStage<List<RequestAnswer>> requestTogether(
      List<Request> requests, boolean allOrNone) {
    return shard.outOfMemoryRetry.callWithRetry(
        this, () -> multiLockAcquire.acquire(requests, allOrNone));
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
    return lockOperations.release(resource, id);
  }

  /** Starts the lease time of a request that was granted after a wait. */
  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return lockOperations.startLeaseTime(resource, id, leaseTime);
  }

  @Override
  public CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return lockOperations.extendLeaseTime(resource, id, leaseTime, /* durable= */ true);
  }

  @Override
  public Holder holder(ResourceId resource, RequestId id) {
    return lockOperations.holder(resource, id);
  }

  @Override
  public CompletionStage<BitSet> extendLeaseTimes(List<Extension> extensions) {
    return lockOperations.extendLeaseTimes(extensions);
  }

  @Override
  public CompletionStage<HoldAnswer> repeatExtension(
      ResourceId resource, RequestId id, Duration leaseTime) {
    // A needless call could fail in a second crash, and that would end the lease.
    return restoredLeaseTimes.covers(id, shard.storeContext.time().nanos(), leaseTime)
        ? CompletableFuture.completedFuture(HoldAnswer.STORED)
        : lockOperations.extendLeaseTime(resource, id, leaseTime, /* durable= */ false);
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return lockOperations.holdAtLeast(resource, id, minimum);
  }

  /** Releases all but {@code units} of a request's permits or lock shares. */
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
    return runScript(
            /* lockName= */ "",
            false,
            (runner, caller) ->
                SessionScripts.acknowledgeRevocation(runner, shard.keys, caller, id))
        .thenAccept(acknowledged -> {});
  }

  @Override
  public CompletionStage<Void> publishActivity(String report) {
    return runScript(
            /* lockName= */ "",
            false,
            (runner, caller) -> SessionScripts.publishActivity(runner, shard.keys, caller, report))
        .thenAccept(published -> {});
  }

  @Override
  public CompletionStage<Void> close() {
    return closeHolding(List.of());
  }

  /**
   * Closes the session, which releases the locks that it still holds, and then deletes their keys.
   */
  @Override
  public CompletionStage<Void> closeHolding(Iterable<Known> heldLocks) {
    events.close();
    SessionState before = state.getAndUpdate(current -> current.withPhase(Phase.ENDED));
    shard.sessionsByChannel.remove(shard.keys.channel(before.id()));
    // The client has ended its leases before it closes, even if the session was lost.
    shard.grace.onSessionsEnded(before.allIds(), /* closed= */ before.phase() == Phase.ATTACHED);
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
        SessionScripts.close(connection, shard.keys, before.identity(), "")
            .thenApply(result -> unwrapResult(before, "", false, result))
            .whenComplete(
                (closed, failure) -> shard.grace.onCloseReply(before.id(), failure == null))
            .thenCompose(closed -> connection.subscriptions().awaitPendingMessages())
            .whenComplete((closed, failure) ->
                connection.subscriptions().unsubscribe(shard.keys.channel(before.id())))
            .thenCompose(
                closed -> shard.closedSessionCleanup.cleanUp(shard, connection, heldLocks)));
  }

  /** Runs a call on the current connection, or returns {@code ifEnded} if the session has ended. */
  <T> CompletionStage<T> call(
      String lockName, T ifEnded, Function<SessionState, CompletionStage<T>> call) {
    SessionState current = state();
    return switch (current.phase()) {
      case ATTACHED -> translateFailure(current, lockName, call.apply(current));
      case ENDED -> CompletableFuture.completedFuture(ifEnded);
      default -> CompletableFuture.failedFuture(shard.detachedError(lockName));
    };
  }

  @Override
  public <T> CompletionStage<T> runScript(
      String lockName,
      T ifEnded,
      BiFunction<ScriptRunner, SessionIdentity, CompletionStage<ScriptResult<T>>> script) {
    return call(
        lockName,
        ifEnded,
        current ->
            script
                .apply(current.connection(), current.identity())
                .thenCompose(result ->
                    result.mustRepeat()
                        ? runScript(lockName, ifEnded, script)
                        : CompletableFuture.completedFuture(
                            unwrapResult(current, lockName, ifEnded, result))));
  }

  /**
   * Returns a script's value. If the script reported the session gone, ends the session and returns
   * {@code ifGone}; throws if it rejected the call for another reason.
   */
  <T> T unwrapResult(SessionState stateAtSend, String lockName, T ifGone, ScriptResult<T> result) {
    return switch (result.status()) {
      case DONE, MORE -> result.get();
      case GONE, FORGOTTEN -> {
        if (result.status() == ScriptResult.Status.FORGOTTEN && shard.reclaims) {
          onFlushed(stateAtSend.id());
          if (!state().isEnded()) {
            throw shard.errors.unavailable("has lost its data", lockName, null);
          }
        }
        markExpired(stateAtSend);
        if (!state().isEnded()) {
          throw shard.errors.unavailable(
              "rejected a command of a replaced session", lockName, null);
        }
        yield ifGone;
      }
      case STALE ->
          throw shard.errors.unavailable(
              "rejected a command from a replaced connection", lockName, null);
      case GRACE -> {
        shard.grace.awaitEnd(stateAtSend.connection());
        throw shard.grace.pausedError(lockName);
      }
      case EXHAUSTED -> throw shard.errors.sequenceExhausted(lockName);
    };
  }

  private <T> CompletionStage<T> translateFailure(
      SessionState stateAtSend, String lockName, CompletionStage<T> reply) {
    return Futures.mapFailure(
        reply,
        cause ->
            shard.errors.forServer(stateAtSend.connection().server()).translate(cause, lockName));
  }

  public SessionState state() {
    return Objects.requireNonNull(state.get());
  }

  public boolean compareAndSetState(SessionState from, SessionState to) {
    return state.compareAndSet(from, to);
  }

  /**
   * Ends the session because Redis no longer has it, unless a recovery has changed its id since the
   * call was sent.
   */
  public void markExpired(SessionState stateAtSend) {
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

  /**
   * Reports that the server has lost the session with this id. The recovery keeps the connection,
   * because other clients count its subscription.
   */
  public void onFlushed(String id) {
    SessionState current = state();
    SessionState forgotten = current.forgotten();
    if (current.phase() == Phase.ATTACHED
        && current.id().equals(id)
        && state.compareAndSet(current, forgotten)) {
      current.connection().onDataLost();
      events.onDetached();
      recovery.accept(this, forgotten);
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
