package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.DriverSocket;
import dev.holdfast.redis.driver.LettuceDriver;
import dev.holdfast.redis.driver.LettucePubSub;
import dev.holdfast.redis.driver.ScriptCall;
import dev.holdfast.redis.driver.TextCodec;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.replication.ReplicaWaitConnection;
import dev.holdfast.redis.replication.ReplicationWaiter;
import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TimeSource;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanCursor;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.lettuce.core.pubsub.api.async.RedisPubSubAsyncCommands;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A physical connection to one server process. It never reconnects and never resends a command; a
 * new instance replaces it. All shards on that server multiplex their logical {@link
 * ShardConnection}s over it, and it closes when the last of them detaches.
 *
 * <p>With RESP3, one {@link DriverSocket} carries both commands and pub/sub messages. With RESP2, a
 * subscribed connection accepts no other commands, so there are two sockets, which close together.
 *
 * <p>It fails when a socket closes, a reply times out, a protocol error occurs, or {@link #fail} is
 * called. All its shard connections fail with it. Thread-safe.
 */
public final class NodeConnection {

  private static final Logger LOGGER = System.getLogger(NodeConnection.class.getName());

  /** The keys examined per {@code SCAN} call, which takes the server well under a millisecond. */
  private static final int SCAN_COUNT = 500;

  private final Endpoint server;
  private final StatefulRedisPubSubConnection<String, String> pubSubConnection;
  private final RedisPubSubAsyncCommands<String, String> pubSubCommands;
  private final StatefulRedisConnection<String, String> commandConnection;
  private final RedisAsyncCommands<String, String> commands;
  private final Scheduler scheduler;
  private final TimeSource time;
  private final DriverSocket pubSubSocket;
  private final DriverSocket commandSocket;
  private final AtomicReference<@Nullable Throwable> failureCause = new AtomicReference<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final AtomicReference<@Nullable Consumer<String>> firstSubscriptionAction =
      new AtomicReference<>();

  /**
   * The attached shard connections, as an immutable set. Null once closed, so that a late attach
   * fails instead of missing the disconnect.
   */
  private final AtomicReference<@Nullable Set<ShardConnection>> shardConnections =
      new AtomicReference<>(Set.of());

  // Written once by the connector, before this connection is published.
  private volatile String serverIdentity = "";
  private volatile ServerInfo serverInfo = ServerInfo.parse("");
  private volatile List<String> warnings = List.of();
  private volatile long serverStartNanos;
  private volatile boolean shardedPubSub;
  private volatile boolean loopback;
  private volatile Executor eventLoop = Runnable::run;
  private volatile @Nullable ReplicationWaiter replicationWaiter;
  private volatile Supplier<CompletionStage<Boolean>> hasOtherUser =
      () -> CompletableFuture.completedFuture(false);

  /** Wraps newly opened connections. With RESP3, both arguments are the same connection. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  NodeConnection(
      Endpoint server,
      StatefulRedisPubSubConnection<String, String> pubSubConnection,
      StatefulRedisConnection<String, String> commandConnection,
      StoreContext context,
      Duration timeout) {
    this.server = server;
    this.pubSubConnection = pubSubConnection;
    this.pubSubCommands = pubSubConnection.async();
    this.commandConnection = commandConnection;
    this.commands = commandConnection.async();
    this.scheduler = context.scheduler();
    this.time = context.time();
    this.pubSubSocket = new DriverSocket(pubSubConnection, context, timeout, this::fail);
    this.commandSocket =
        commandConnection == pubSubConnection
            ? pubSubSocket
            : new DriverSocket(commandConnection, context, timeout, this::fail);
  }

  /**
   * Registers the listeners, and fails this connection if it was closed before they were
   * registered.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void start() {
    pubSubConnection.addListener(
        new RedisPubSubAdapter<>() {
          @Override
          public void message(String channel, String message) {
            onMessage(channel, message);
          }
        });
    LettucePubSub.listenSharded(
        pubSubConnection,
        this::onMessage,
        channel -> shardConnections().forEach(it -> it.subscriptions().onUnsubscribed(channel)));
    RedisConnectionStateListener disconnectListener =
        new RedisConnectionStateListener() {
          @Override
          public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
            fail(new ConnectionDownException("the connection was closed"));
          }
        };
    pubSubConnection.addListener(disconnectListener);
    if (commandConnection != pubSubConnection) {
      commandConnection.addListener(disconnectListener);
    }
    if (!pubSubConnection.isOpen() || !commandConnection.isOpen()) {
      fail(new ConnectionDownException("the connection was closed"));
    }
  }

  private void onMessage(String channel, String message) {
    shardConnections().forEach(it -> it.subscriptions().onMessage(channel, message));
  }

  public Endpoint server() {
    return server;
  }

  /** Identifies the server process and its data set; changes after a restart or failover. */
  String serverIdentity() {
    return serverIdentity;
  }

  /** Whether the server uses sharded pub/sub. */
  public boolean usesShardedPubSub() {
    return shardedPubSub;
  }

  /** Returns what the server reported during the handshake. */
  public ServerInfo serverInfo() {
    return serverInfo;
  }

  /** Returns the unsafe settings that the handshake found. */
  List<String> warnings() {
    return warnings;
  }

  /**
   * Returns an upper bound on the server's start time on the local monotonic clock, accurate to a
   * second.
   */
  long serverStartNanos() {
    return serverStartNanos;
  }

  void markVerified(ServerInfo serverInfo, List<String> warnings, long nowNanos) {
    this.serverInfo = serverInfo;
    this.warnings = warnings;
    // If the server reports no run id or replication id, every reconnect is treated as a restart.
    serverIdentity =
        serverInfo.reportsIdentity() ? serverInfo.identity() : UUID.randomUUID().toString();
    serverStartNanos = nowNanos - TimeUnit.SECONDS.toNanos(serverInfo.uptimeSeconds());
    shardedPubSub = serverInfo.usesShardedPubSub();
  }

  void setLoopback(boolean loopback) {
    this.loopback = loopback;
  }

  /** Whether the server's host name has resolved to a loopback address. */
  public boolean isLoopback() {
    return loopback;
  }

  /** Sets the test whether a new connection would log in as another user. */
  void setUserCheck(Supplier<CompletionStage<Boolean>> check) {
    hasOtherUser = check;
  }

  /** Whether an error reply is due to this connection's login, which a new one would not use. */
  CompletionStage<Boolean> isDueToOutdatedLogin(Throwable error) {
    return RedisErrors.isForbidden(error)
        ? hasOtherUser.get()
        : CompletableFuture.completedFuture(RedisErrors.isLoginRequired(error));
  }

  /** Enables the confirmation of writes by replicas. */
  void setReplicationWaiter(ReplicationWaiter waiter) {
    replicationWaiter = waiter;
  }

  /**
   * Registers an action that runs once, on the first subscription, with the name of its channel.
   */
  void onFirstSubscription(Consumer<String> action) {
    firstSubscriptionAction.set(action);
  }

  /** Whether commands and pub/sub messages share one socket. */
  boolean usesSingleSocket() {
    return pubSubSocket == commandSocket;
  }

  /** The number of replies to commands so far. */
  long replyCount() {
    return commandSocket.replyCount();
  }

  /** Whether shard connections can still attach. */
  boolean isOpen() {
    return shardConnections.get() != null && failureCause.get() == null;
  }

  /** Returns the cause of the failure, or null while the connection is up. */
  @Nullable Throwable failureCause() {
    return failureCause.get();
  }

  // ---- shard connections -------------------------------------------------------------------

  /**
   * Attaches a shard connection, which then fails with this one. Returns false if already closed.
   */
  boolean attach(ShardConnection shardConnection) {
    Set<ShardConnection> updatedConnections =
        shardConnections.updateAndGet(current -> {
          if (current == null) {
            return null;
          }
          Set<ShardConnection> updated = new HashSet<>(current);
          updated.add(shardConnection);
          return Set.copyOf(updated);
        });
    return updatedConnections != null;
  }

  /**
   * Detaches a shard connection, and closes this connection if it was the last.
   *
   * @param cause the failure of the shard connection
   * @return whether this connection stays open
   */
  boolean detach(ShardConnection shardConnection, Throwable cause) {
    Set<ShardConnection> updatedConnections =
        shardConnections.updateAndGet(current -> {
          if (current == null || !current.contains(shardConnection)) {
            return current;
          }
          Set<ShardConnection> updated = new HashSet<>(current);
          updated.remove(shardConnection);
          return updated.isEmpty() ? null : Set.copyOf(updated);
        });
    if (updatedConnections == null) {
      fail(cause);
    }
    return updatedConnections != null;
  }

  /** Returns the attached shard connections. */
  Set<ShardConnection> shardConnections() {
    Set<ShardConnection> current = shardConnections.get();
    return current == null ? Set.of() : current;
  }

  // ---- commands ----------------------------------------------------------------------------

  /** Runs a task on the event loop of the command connection. */
  void execute(Runnable task) {
    eventLoop.execute(task);
  }

  TimeSource time() {
    return time;
  }

  /** Runs a task on the timer thread. */
  void schedule(Runnable task, Duration delay) {
    scheduler.schedule(task, delay.toNanos());
  }

  /** Runs a script by digest, or by text if the server has not cached it. */
  <T> void evaluate(ScriptCall<T> call, DriverSocket.ReplyHandler<T> reply) {
    commandSocket.send(
        reply,
        () -> call.sendByDigest(commandConnection, shardedPubSub),
        () -> call.sendByText(commandConnection, shardedPubSub));
  }

  /** Runs a one-off script that returns a string. */
  CompletableFuture<String> evaluate(String script, String key, List<String> arguments) {
    return commandSocket.send(() ->
        commands.eval(
            script, ScriptOutputType.VALUE, new String[] {key}, arguments.toArray(String[]::new)));
  }

  /** Runs a script after {@code ASKING}, on a slot that is migrating to this server. */
  <T> void evaluateAsking(ScriptCall<T> call, DriverSocket.ReplyHandler<T> reply) {
    commandSocket.send(
        reply,
        () -> call.sendAskingByDigest(commandConnection, shardedPubSub),
        () -> call.sendAskingByText(commandConnection, shardedPubSub));
  }

  /** Loads a script into the server's cache. */
  CompletableFuture<String> loadScript(Script.Variant variant) {
    return commandSocket.send(() -> commands.scriptLoad(variant.text()));
  }

  /** Sends {@code INFO}. */
  public CompletableFuture<String> info() {
    // This also discovers the connection's event loop. The driver does not expose it, but decodes
    // replies on it, so the decoder records it.
    StatusOutput<String, String> output =
        new StatusOutput<>(TextCodec.INSTANCE) {
          @Override
          public void set(ByteBuffer bytes) {
            LettuceDriver.currentEventLoop(commandConnection.getResources())
                .ifPresent(current -> eventLoop = current);
            super.set(bytes);
          }
        };
    return commandSocket.send(() -> commands.dispatch(CommandType.INFO, output));
  }

  /** Sends any command, for diagnostics. */
  public <T> CompletableFuture<T> call(
      Function<RedisAsyncCommands<String, String>, RedisFuture<T>> send) {
    return commandSocket.send(() -> send.apply(commands));
  }

  /** Sends {@code GET}. */
  CompletableFuture<@Nullable String> get(String key) {
    return commandSocket.send(() -> commands.get(key));
  }

  /** Sends one {@code SCAN}. */
  CompletableFuture<ScanPage> scan(String cursor, ScanArgs filter) {
    ScanArgs limited = filter.limit(SCAN_COUNT);
    return commandSocket
        .send(() -> commands.scan(ScanCursor.of(cursor), limited))
        .thenApply(found ->
            new ScanPage(List.copyOf(found.getKeys()), found.getCursor(), found.isFinished()));
  }

  /**
   * Completes when enough replicas have every acknowledged write, or at once if none are required.
   *
   * @param marker the key of a dummy write, which gives {@code WAIT} a write to wait for
   */
  CompletableFuture<Void> awaitReplication(ReplicaWaitConnection.Marker marker) {
    ReplicationWaiter waiter = replicationWaiter;
    return waiter == null
        ? CompletableFuture.completedFuture(null)
        : waiter.awaitReplication(marker);
  }

  /** Subscribes to a channel. Messages are delivered once the future completes. */
  CompletableFuture<Void> subscribe(String channel) {
    Consumer<String> first = firstSubscriptionAction.getAndSet(null);
    if (first != null) {
      first.accept(channel);
    }
    return pubSubSocket.send(() ->
        shardedPubSub
            ? LettucePubSub.subscribeSharded(pubSubCommands, channel)
            : subscribeUnsharded(channel));
  }

  private RedisFuture<Void> subscribeUnsharded(String channel) {
    return usesSingleSocket()
        ? LettucePubSub.subscribe(pubSubCommands, channel)
        : pubSubCommands.subscribe(channel);
  }

  /**
   * On a server with sharded pub/sub, adds or removes an ordinary {@code SUBSCRIBE} as well, to
   * receive messages sent with {@code PUBLISH}.
   */
  CompletableFuture<Void> setUnshardedSubscription(String channel, boolean subscribed) {
    return shardedPubSub
        ? pubSubSocket.send(
            () -> subscribed ? subscribeUnsharded(channel) : pubSubCommands.unsubscribe(channel))
        : CompletableFuture.completedFuture(null);
  }

  /** Unsubscribes from a channel. A failure closes this connection, so it is not reported here. */
  void unsubscribe(String channel) {
    CompletableFuture<Void> _ =
        pubSubSocket.send(() ->
            shardedPubSub
                ? LettucePubSub.unsubscribeSharded(pubSubCommands, channel)
                : pubSubCommands.unsubscribe(channel));
  }

  /**
   * Pings the pub/sub socket if it is separate, because its failure would otherwise go unnoticed.
   * This connection fails if there is no reply.
   */
  CompletableFuture<String> pingPubSubSocket() {
    return usesSingleSocket()
        ? CompletableFuture.completedFuture("")
        : pubSubSocket.send(pubSubCommands::ping);
  }

  // ---- failure -----------------------------------------------------------------------------

  /** Closes this connection and fails its shard connections. Only the first call has an effect. */
  void fail(Throwable cause) {
    if (!failureCause.compareAndSet(null, cause)) {
      return;
    }
    CompletableFuture<Void> _ =
        CompletableFuture.allOf(pubSubSocket.close(cause), commandSocket.close(cause))
            .whenComplete((done, failure) -> {
              if (failure != null) {
                LOGGER.log(Level.DEBUG, "Closing " + this + " failed", failure);
              }
              closed.complete(null);
            });
    ReplicationWaiter waiter = replicationWaiter;
    if (waiter != null) {
      waiter.close(cause);
    }
    Set<ShardConnection> attached = shardConnections.getAndSet(null);
    if (attached != null) {
      attached.forEach(shardConnection -> shardConnection.fail(cause));
    }
  }

  /** Completes when the sockets have closed after a failure. */
  CompletableFuture<Void> closed() {
    return closed;
  }

  @Override
  public String toString() {
    return "connection to " + server;
  }
}
