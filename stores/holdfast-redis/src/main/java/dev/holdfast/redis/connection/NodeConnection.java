package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.DriverChannel;
import dev.holdfast.redis.driver.LettuceDriver;
import dev.holdfast.redis.driver.ScriptCall;
import dev.holdfast.redis.driver.TextCodec;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.replication.ReplicaWaitConnection;
import dev.holdfast.redis.replication.ReplicationWaiter;
import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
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
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The way to one server process, from its hand-shake to its end. It never connects again and sends
 * nothing twice: another wire takes its place. The links of all shards that the server keeps share
 * it, and it ends with the last of them.
 *
 * <p>Over RESP3 it is one connection for commands and messages. Over RESP2 a connection that
 * subscribes takes no other commands, so that it is two, which end together.
 *
 * <p>It goes down when a connection ends, when an answer is overdue, when something other than an
 * answer comes, or when it is told to; and then all its links do.
 */
public final class NodeConnection {

  private static final Logger LOGGER = System.getLogger(NodeConnection.class.getName());

  /** How many keys the server looks at in one call: well below a millisecond of its time. */
  private static final int SCAN_COUNT = 500;

  private final Endpoint server;
  private final StatefulRedisPubSubConnection<String, String> pubSubConnection;
  private final RedisPubSubAsyncCommands<String, String> subscriptions;
  private final StatefulRedisConnection<String, String> commandConnection;
  private final RedisAsyncCommands<String, String> commands;
  private final Scheduler scheduler;
  private final DriverChannel messageChannel;
  private final DriverChannel commandChannel;
  private final AtomicReference<@Nullable Throwable> failureCause = new AtomicReference<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final AtomicReference<@Nullable Consumer<String>> firstSubscription =
      new AtomicReference<>();

  /** Immutable; null from the end on, so that nobody joins who would not be told of it. */
  private final AtomicReference<@Nullable Set<ShardConnection>> shardConnections =
      new AtomicReference<>(Set.of());

  // Written once by the connector before the wire is handed out.
  private volatile String serverIdentity = "";
  private volatile ServerInfo serverInfo = ServerInfo.parse("");
  private volatile List<String> warnings = List.of();
  private volatile long startedNanos;
  private volatile boolean sharded;
  private volatile Executor eventLoop = Runnable::run;
  private volatile @Nullable ReplicationWaiter replicationWaiter;

  /** Takes over connections that have just been made; the same one twice over RESP3. */
  NodeConnection(
      Endpoint server,
      StatefulRedisPubSubConnection<String, String> pubSubConnection,
      StatefulRedisConnection<String, String> commandConnection,
      StoreContext context,
      Duration timeout) {
    this.server = server;
    this.pubSubConnection = pubSubConnection;
    this.subscriptions = pubSubConnection.async();
    this.commandConnection = commandConnection;
    this.commands = commandConnection.async();
    this.scheduler = context.scheduler();
    this.messageChannel = new DriverChannel(pubSubConnection, context, timeout, this::fail);
    this.commandChannel =
        commandConnection == pubSubConnection
            ? messageChannel
            : new DriverChannel(commandConnection, context, timeout, this::fail);
  }

  /** Begins to listen. A connection that has ended before is noticed too. */
  void start() {
    pubSubConnection.addListener(
        new RedisPubSubAdapter<>() {
          @Override
          public void message(String channel, String message) {
            shardConnections()
                .forEach(shardConnection -> shardConnection.onMessage(channel, message));
          }

          @Override
          public void smessage(String channel, String message) {
            shardConnections()
                .forEach(shardConnection -> shardConnection.onMessage(channel, message));
          }

          @Override
          public void sunsubscribed(String channel, long count) {
            shardConnections().forEach(shardConnection -> shardConnection.onUnsubscribed(channel));
          }
        });
    RedisConnectionStateListener disconnectListener =
        new RedisConnectionStateListener() {
          @Override
          public void onRedisDisconnected(RedisChannelHandler<?, ?> ended) {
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

  public Endpoint server() {
    return server;
  }

  /** Tells the server process, and its data set, from others. */
  String serverIdentity() {
    return serverIdentity;
  }

  /** Whether messages are kept within the shard. */
  public boolean isSharded() {
    return sharded;
  }

  /** What the server reported when the wire was made. */
  ServerInfo serverInfo() {
    return serverInfo;
  }

  /** The unsafe settings that it had then. */
  List<String> warnings() {
    return warnings;
  }

  /** The latest moment at which the server can have started, but for the rounding of a second. */
  long startedNanos() {
    return startedNanos;
  }

  void markVerified(ServerInfo serverInfo, List<String> warnings, long nowNanos) {
    this.serverInfo = serverInfo;
    this.warnings = warnings;
    // Without ids, any reconnect may have reached another process.
    serverIdentity =
        serverInfo.isIdentified() ? serverInfo.identity() : UUID.randomUUID().toString();
    startedNanos = nowNanos - TimeUnit.SECONDS.toNanos(serverInfo.uptimeSeconds());
    sharded = serverInfo.usesShardedPubSub();
  }

  /** What is written is to be confirmed by replicas. */
  void setReplicationWaiter(ReplicationWaiter waiter) {
    replicationWaiter = waiter;
  }

  /** Runs an action once, with the first channel that is subscribed to. */
  void onFirstSubscription(Consumer<String> action) {
    firstSubscription.set(action);
  }

  /** Whether commands and messages share one connection. */
  boolean isSingleChannel() {
    return messageChannel == commandChannel;
  }

  /** The number of replies to commands so far. */
  long replyCount() {
    return commandChannel.replyCount();
  }

  /** Whether links can still join. */
  boolean isOpen() {
    return shardConnections.get() != null && failureCause.get() == null;
  }

  /** Why the wire is down; null while it is up. */
  @Nullable Throwable failureCause() {
    return failureCause.get();
  }

  // ---- links -------------------------------------------------------------------------------

  /** Lets a link use the wire, and be told of its end; false when it has ended. */
  boolean attach(ShardConnection shardConnection) {
    Set<ShardConnection> after =
        shardConnections.updateAndGet(
            current -> {
              if (current == null) {
                return null;
              }
              Set<ShardConnection> updated = new HashSet<>(current);
              updated.add(shardConnection);
              return Set.copyOf(updated);
            });
    return after != null;
  }

  /**
   * A link uses the wire no more. It ends with the last one.
   *
   * @param cause the link has ended
   * @return whether the wire goes on
   */
  boolean detach(ShardConnection shardConnection, Throwable cause) {
    Set<ShardConnection> after =
        shardConnections.updateAndGet(
            current -> {
              if (current == null || !current.contains(shardConnection)) {
                return current;
              }
              Set<ShardConnection> updated = new HashSet<>(current);
              updated.remove(shardConnection);
              return updated.isEmpty() ? null : Set.copyOf(updated);
            });
    if (after == null) {
      fail(cause);
    }
    return after != null;
  }

  /** Those who use it now. */
  Set<ShardConnection> shardConnections() {
    Set<ShardConnection> current = shardConnections.get();
    return current == null ? Set.of() : current;
  }

  // ---- commands ----------------------------------------------------------------------------

  /** Runs a task on the event loop of the command connection. */
  void execute(Runnable task) {
    eventLoop.execute(task);
  }

  /** Runs a task on the timer thread. */
  void schedule(Runnable task, Duration delay) {
    scheduler.schedule(task, delay.toNanos());
  }

  /** Runs a script; with its text, if the server does not know it. */
  <T> void evaluate(ScriptCall<T> call, DriverChannel.ReplyHandler<T> reply) {
    commandChannel.send(
        reply,
        () -> call.sendByDigest(commandConnection, sharded),
        () -> call.sendByText(commandConnection, sharded));
  }

  /** Runs a one-off script that returns a string. */
  CompletableFuture<String> evaluate(String script, String key, List<String> arguments) {
    return commandChannel.send(
        () ->
            commands.eval(
                script,
                ScriptOutputType.VALUE,
                new String[] {key},
                arguments.toArray(String[]::new)));
  }

  /** Runs a script on keys of a slot that is about to be moved to this server. */
  <T> void evaluateAsking(ScriptCall<T> call, DriverChannel.ReplyHandler<T> reply) {
    commandChannel.send(
        reply,
        () -> call.sendAskingByDigest(commandConnection, sharded),
        () -> call.sendAskingByText(commandConnection, sharded));
  }

  /** Makes the server know a script by its digest. */
  CompletableFuture<String> loadScript(Script.Variant form) {
    return commandChannel.send(() -> commands.scriptLoad(form.text()));
  }

  /** Asks the server about itself. */
  public CompletableFuture<String> info() {
    // The driver does not expose a connection's event loop, but decodes replies on it.
    StatusOutput<String, String> output =
        new StatusOutput<>(TextCodec.INSTANCE) {
          @Override
          public void set(ByteBuffer bytes) {
            LettuceDriver.currentEventLoop(commandConnection.getResources())
                .ifPresent(current -> eventLoop = current);
            super.set(bytes);
          }
        };
    return commandChannel.send(() -> commands.dispatch(CommandType.INFO, output));
  }

  /** Sends any command, for diagnostics. */
  public <T> CompletableFuture<T> call(
      Function<RedisAsyncCommands<String, String>, RedisFuture<T>> send) {
    return commandChannel.send(() -> send.apply(commands));
  }

  /** Reads a text. */
  CompletableFuture<@Nullable String> get(String key) {
    return commandChannel.send(() -> commands.get(key));
  }

  /** Looks for keys among some hundreds of the server's. */
  CompletableFuture<ScanPage> scan(String cursor, ScanArgs filter) {
    ScanArgs limited = filter.limit(SCAN_COUNT);
    return commandChannel
        .send(() -> commands.scan(ScanCursor.of(cursor), limited))
        .thenApply(
            found ->
                new ScanPage(List.copyOf(found.getKeys()), found.getCursor(), found.isFinished()));
  }

  /**
   * Completes when enough replicas have all that was answered before, or at once if none are asked
   * for.
   *
   * @param marker a key of a shard that the server keeps, to write to
   */
  CompletableFuture<Void> awaitReplication(ReplicaWaitConnection.Marker marker) {
    ReplicationWaiter waiter = replicationWaiter;
    return waiter == null
        ? CompletableFuture.completedFuture(null)
        : waiter.awaitReplication(marker);
  }

  /** Listens to a channel from the completion on. */
  CompletableFuture<Void> subscribe(String channel) {
    Consumer<String> first = firstSubscription.getAndSet(null);
    if (first != null) {
      first.accept(channel);
    }
    return messageChannel.send(
        () -> sharded ? subscriptions.ssubscribe(channel) : subscriptions.subscribe(channel));
  }

  /** Where messages are sharded, switches an additional unsharded subscription on or off. */
  CompletableFuture<Void> setUnshardedSubscription(String channel, boolean subscribed) {
    return sharded
        ? messageChannel.send(
            () ->
                subscribed ? subscriptions.subscribe(channel) : subscriptions.unsubscribe(channel))
        : CompletableFuture.completedFuture(null);
  }

  /** Listens to a channel no more. A failure ends the wire and needs no other answer. */
  void unsubscribe(String channel) {
    CompletableFuture<Void> unused =
        messageChannel.send(
            () ->
                sharded ? subscriptions.sunsubscribe(channel) : subscriptions.unsubscribe(channel));
  }

  /**
   * Sees that messages can still come, where they have a connection of their own, on which nothing
   * else would be missed. The wire goes down if it is silent.
   */
  CompletableFuture<String> checkMessageChannel() {
    return isSingleChannel()
        ? CompletableFuture.completedFuture("")
        : messageChannel.send(subscriptions::ping);
  }

  // ---- the end -----------------------------------------------------------------------------

  /** Takes the wire down, and its links with it. Only the first call counts. */
  void fail(Throwable cause) {
    if (!failureCause.compareAndSet(null, cause)) {
      return;
    }
    CompletableFuture<Void> unused =
        CompletableFuture.allOf(messageChannel.close(cause), commandChannel.close(cause))
            .whenComplete(
                (done, failure) -> {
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

  /** Completes when a wire that was taken down has closed its connections. */
  CompletableFuture<Void> closed() {
    return closed;
  }

  @Override
  public String toString() {
    return "connection to " + server;
  }
}
