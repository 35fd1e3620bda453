package dev.holdfast.redis.shard;

import dev.holdfast.redis.admin.ShardAdmin;
import dev.holdfast.redis.connection.ConnectionManager;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.connection.ShardReconnector;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.options.RedisOptions.Topology;
import dev.holdfast.redis.recovery.SessionReattachment;
import dev.holdfast.redis.script.AdminScripts;
import dev.holdfast.redis.session.ClockStepDetector;
import dev.holdfast.redis.session.RedisSession;
import dev.holdfast.redis.session.ReplicaConfirmation;
import dev.holdfast.redis.session.SessionOpener;
import dev.holdfast.redis.session.SessionState;
import dev.holdfast.redis.session.SessionState.Phase;
import dev.holdfast.redis.session.ShardContext;
import dev.holdfast.redis.session.SharedByShards;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.ReclaimingListener;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * One partition of the store, with its own sessions, fencing-token counter and connection, so that
 * a server failure affects only the shards on that server. A single server has one shard; a Cluster
 * has many, which spreads the locks over its primaries.
 */
public final class RedisShard {

  private final ShardContext shardContext;
  private final ShardReconnector reconnector;
  private final boolean requiresReplicas;
  private final AtomicBoolean pauseCheckPending = new AtomicBoolean();

  public RedisShard(
      int number,
      RedisOptions options,
      StoreContext context,
      RedisErrors errors,
      ConnectionManager connectionManager,
      SharedByShards shared) {
    this.requiresReplicas = options.minReplicas() > 0;
    this.shardContext =
        new ShardContext(
            options.topology() == Topology.CLUSTER
                ? ShardKeys.inCluster(options.prefix(), number)
                : new ShardKeys(options.prefix(), number),
            errors,
            context,
            options,
            new ClockStepDetector(),
            shared,
            this::connection);
    this.reconnector =
        connectionManager.addShard(
            number,
            shardContext.keys.slot(),
            shardContext.keys.layout(),
            ShardKeys.LAYOUT_VERSION,
            new ConnectionListener());
  }

  private CompletionStage<ShardConnection> connection() {
    return reconnector.awaitConnection();
  }

  /** Completes when the shard is connected. */
  public CompletionStage<Void> connect() {
    return reconnector.connect();
  }

  /** Whether the client uses this shard, and its grants are paused. */
  public boolean isPaused() {
    return shardContext.grace.isPaused() && !shardContext.sessionsByChannel.isEmpty();
  }

  /** Describes the pause, if the shard {@linkplain #isPaused is paused}. */
  public Optional<String> currentPause() {
    return isPaused()
        ? shardContext.grace.failure("").map(Throwable::getMessage)
        : Optional.empty();
  }

  public boolean awaitsClient() {
    return shardContext.grace.awaitsClient();
  }

  /** Begins a grace period as a new session would. A failed call is repeated after a reconnect. */
  public void beginPauseIfDue() {
    if (!shardContext.grace.isPaused()) {
      pauseCheckPending.set(true);
      connection().thenAccept(this::sendPauseCheck);
    }
  }

  private void sendPauseCheck(ShardConnection connection) {
    if (pauseCheckPending.getAndSet(false)) {
      SessionOpener.open(shardContext, connection, SessionOpener.NO_SESSION, Duration.ZERO)
          .whenComplete(
              (state, failure) -> pauseCheckPending.compareAndSet(false, failure != null));
    }
  }

  public ShardAdmin admin() {
    return shardContext.admin;
  }

  /** Returns a sequence that is at least that of every grant in this shard, and its floor. */
  public CompletionStage<Long> highestSequence() {
    return call(connection -> AdminScripts.raiseSequence(connection, shardContext.keys, 0));
  }

  /** Makes later grants exceed the floor. Clients of every release share the counter. */
  public CompletionStage<Void> raiseSequences(long floor) {
    // This client's next session then restores the floor if the server loses its data.
    shardContext.observeSequence(floor);
    return call(connection ->
        AdminScripts.raiseSequence(connection, shardContext.keys, floor)
            // Even if nothing changed: the counter's value may not be replicated yet.
            .thenCompose(highest -> awaitReplicas(connection)));
  }

  private CompletionStage<Void> awaitReplicas(ShardConnection connection) {
    return requiresReplicas
        ? connection.awaitReplicationOfKey(shardContext.keys.replicationMarker())
        : CompletableFuture.completedFuture(null);
  }

  private <T> CompletionStage<T> call(Function<ShardConnection, CompletionStage<T>> commands) {
    return connection()
        .thenCompose(connection ->
            Futures.mapFailure(
                commands.apply(connection),
                cause -> shardContext.errors.forServer(connection.server()).translate(cause, "")));
  }

  public CompletionStage<StoreSession> openSession(Duration ttl, SessionListener listener) {
    // Rounds up, so that the session lives at least as long as requested.
    Duration roundedTtl = Duration.ofMillis(ttl.plusNanos(999_999).toMillis());
    return connection().thenCompose(connection -> openSession(connection, roundedTtl, listener));
  }

  private CompletionStage<StoreSession> openSession(
      ShardConnection connection, Duration ttl, SessionListener listener) {
    String id = shardContext.sessionIds.next();
    String channel = shardContext.keys.channel(id);
    SessionState opening =
        new SessionState(Phase.OPENING, id, connection, connection.serverIdentity(), List.of());
    ReplicaConfirmation replicaConfirmation = new ReplicaConfirmation(shardContext);
    var events =
        new SessionEventDispatcher(replicaConfirmation.withholdingUnconfirmedGrants(listener));
    RedisSession session =
        new RedisSession(
            shardContext,
            ttl,
            events,
            ReclaimingListener.of(listener),
            replicaConfirmation,
            this::reattach,
            opening);
    shardContext.sessionsByChannel.put(channel, session);
    return session
        .subscription()
        .subscribe(connection, id)
        .thenCompose(subscribed -> SessionOpener.open(shardContext, connection, id, ttl))
        .thenCompose(opened -> shardContext.confirmPrimary(connection, Duration.ZERO))
        .handle((confirmed, failure) -> {
          if (failure == null
              && session.compareAndSetState(opening, opening.withPhase(Phase.ATTACHED))) {
            shardContext.onSessionAttached(connection);
            return session;
          }
          shardContext.sessionsByChannel.remove(channel);
          connection.subscriptions().unsubscribe(channel);
          if (failure == null || RedisErrors.serverError(failure).isEmpty()) {
            // The session may exist.
            shardContext.grace.onSessionsEnded(List.of(id), /* closed= */ false);
          }
          throw new CompletionException(
              failure == null
                  ? shardContext
                      .errors
                      .forServer(connection.server())
                      .unavailable("disconnected while a session was being opened", "", null)
                  : shardContext.errors.forServer(connection.server()).translate(failure, ""));
        });
  }

  private void reattach(RedisSession session, SessionState attaching) {
    new SessionReattachment(shardContext, session).start(attaching);
  }

  /** Drops all sessions after the store has closed. */
  public void clearSessions() {
    shardContext.sessionsByChannel.clear();
  }

  private final class ConnectionListener implements ShardReconnector.Listener {

    @Override
    public void onConnected(ShardConnection connection) {
      shardContext.crashDetector.observe(connection);
      shardContext.grace.onConnected(connection);
      for (RedisSession session : shardContext.sessionsByChannel.values()) {
        session.beginAttaching(connection).ifPresent(attaching -> reattach(session, attaching));
      }
      sendPauseCheck(connection);
    }

    @Override
    public void onDisconnected(ShardConnection connection) {
      shardContext.crashDetector.onDisconnected();
      shardContext
          .sessionsByChannel
          .values()
          .forEach(session -> session.onDisconnected(connection));
    }

    @Override
    public void onMessage(String channel, String message) {
      if (channel.equals(shardContext.commonChannel)) {
        shardContext.sessionsByChannel.values().forEach(session -> session.onFlushed(session.id()));
        shardContext.grace.onAwaited();
        return;
      }
      shardContext.closedSessionCleanup.observe(message);
      shardContext.grace.onMessage(message);
      RedisSession session = shardContext.sessionsByChannel.get(channel);
      if (session != null) {
        session.messages(channel).dispatch(message).ifPresent(shardContext::observeSequence);
      }
    }
  }
}
