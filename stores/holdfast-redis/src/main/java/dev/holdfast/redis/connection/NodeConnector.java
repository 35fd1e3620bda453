package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.Dialer;
import dev.holdfast.redis.driver.LettuceDriver;
import dev.holdfast.redis.driver.NettyThreadLocals;
import dev.holdfast.redis.driver.QuietClient;
import dev.holdfast.redis.driver.ResolvedUri;
import dev.holdfast.redis.driver.TextCodec;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.replication.ReplicaWaitConnection;
import dev.holdfast.redis.replication.ReplicationWaiter;
import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.server.ServerCheck;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreContext;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.protocol.ProtocolVersion;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.lettuce.core.resource.ClientResources;
import io.netty.util.concurrent.Future;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Opens node connections: connects, authenticates, verifies that the server can hold locks, and
 * loads the scripts.
 */
final class NodeConnector {

  private static final Logger LOGGER = System.getLogger(NodeConnector.class.getName());
  private static final long SHUTDOWN_TIMEOUT_MILLIS = 2_000;

  private final RedisOptions options;
  private final LettuceDriver driver;
  private final StoreContext context;
  private final ServerCheck serverCheck;
  private final ClientResources resources;
  private final Dialer dialer;

  // Lettuce sets the protocol version per client, so there is one client for each.
  private final RedisClient resp3Client;
  private final RedisClient resp2Client;

  NodeConnector(RedisOptions options, StoreContext context, RedisErrors errors) {
    this.options = options;
    this.driver = new LettuceDriver(options, context);
    this.context = context;
    this.serverCheck = new ServerCheck(options, errors);
    this.resources = driver.resources();
    this.dialer = new Dialer(options, context, errors, driver, resources);
    this.resp3Client = client(ProtocolVersion.RESP3);
    this.resp2Client = client(ProtocolVersion.RESP2);
  }

  private RedisClient client(ProtocolVersion protocol) {
    RedisClient client = new QuietClient(resources);
    client.setOptions(driver.clientOptions(protocol));
    return client;
  }

  /** Opens a node connection, which is usable when the stage completes. */
  CompletionStage<NodeConnection> connect(Endpoint server) {
    return dialer.dial(
        server,
        Dialer.Role.DATA,
        options.connectTimeout(),
        uri -> connect(server, uri),
        unusedConnection ->
            unusedConnection.fail(new ConnectionDownException("another address answered first")));
  }

  /**
   * Connects to one resolved address, so that the command, pub/sub and {@code WAIT} sockets all
   * reach the same server.
   */
  private CompletionStage<NodeConnection> connect(Endpoint server, ResolvedUri uri) {
    CompletionStage<NodeConnection> connecting =
        options.protocol() == RedisOptions.Protocol.RESP2
            ? connectResp2(server, uri)
            : connectResp3(server, uri)
                .exceptionallyCompose(failure ->
                    isHelloRejected(failure)
                        ? connectResp2(server, uri)
                        : CompletableFuture.failedFuture(failure));
    return connecting.thenCompose(this::verify);
  }

  // On Lettuce's own future type, the CompletionStage methods added after Java 8 return stages that
  // never complete. Each Lettuce future is therefore converted to a CompletableFuture first.
  private CompletionStage<NodeConnection> connectResp3(Endpoint server, ResolvedUri uri) {
    return resp3Client
        .connectPubSubAsync(TextCodec.INSTANCE, uri)
        .toCompletableFuture()
        .thenApply(connection -> createNode(server, uri, connection, connection));
  }

  private CompletionStage<NodeConnection> connectResp2(Endpoint server, ResolvedUri uri) {
    return resp2Client
        .connectPubSubAsync(TextCodec.INSTANCE, uri)
        .toCompletableFuture()
        .thenCompose(pubSubConnection -> addCommandConnection(server, uri, pubSubConnection));
  }

  private CompletionStage<NodeConnection> addCommandConnection(
      Endpoint server,
      ResolvedUri uri,
      StatefulRedisPubSubConnection<String, String> pubSubConnection) {
    return resp2Client
        .connectAsync(TextCodec.INSTANCE, uri)
        .toCompletableFuture()
        .thenApply(
            commandConnection -> createNode(server, uri, pubSubConnection, commandConnection))
        .whenComplete((node, failure) -> {
          if (failure != null) {
            CompletableFuture<?> _ = LettuceDriver.close(pubSubConnection);
          }
        });
  }

  private NodeConnection createNode(
      Endpoint server,
      ResolvedUri uri,
      StatefulRedisPubSubConnection<String, String> pubSubConnection,
      StatefulRedisConnection<String, String> commandConnection) {
    NodeConnection node =
        new NodeConnection(server, pubSubConnection, commandConnection, context, options.timeout());
    node.setLoopback(uri.isLoopback());
    node.setUserCheck(() -> dialer.hasOtherUser(uri));
    if (options.minReplicas() > 0) {
      node.setReplicationWaiter(
          new ReplicationWaiter(
              options, context.time(), () -> openReplicaWaitConnection(node, uri)));
    }
    if (options.topology() != RedisOptions.Topology.INDEPENDENT) {
      node.onFirstSubscription(
          channel -> ScriptPermissionProbe.checkPubSubPermissions(node, channel));
    }
    node.start();
    return node;
  }

  /** Opens a separate connection to the same server process, for {@code WAIT} only. */
  private CompletionStage<ReplicaWaitConnection> openReplicaWaitConnection(
      NodeConnection node, ResolvedUri uri) {
    Duration replyTimeout = options.timeout().plus(options.minReplicasTimeout());
    return dialer
        .refresh(uri)
        .thenCompose(refreshed ->
            NettyThreadLocals.removeAfter(
                    () -> resp2Client.connectAsync(TextCodec.INSTANCE, refreshed))
                .toCompletableFuture())
        .thenCompose(connection -> {
          ReplicaWaitConnection waitConnection =
              new ReplicaWaitConnection(
                  connection, context, replyTimeout, node.usesShardedPubSub(), node::fail);
          return waitConnection
              .verifyIdentity(node.serverInfo().identity())
              .whenComplete((verified, failure) -> {
                if (failure != null) {
                  waitConnection.fail(failure);
                }
              });
        });
  }

  private static boolean isHelloRejected(Throwable failure) {
    Optional<String> error = RedisErrors.serverError(failure);
    return error.isPresent()
        && (error.get().startsWith("NOPROTO")
            || error.get().startsWith("ERR unknown command")
            || (error.get().startsWith("NOPERM") && error.get().contains("hello")));
  }

  /**
   * Checks the server and loads the scripts. If the user may not load scripts, each one is sent in
   * full on first use instead.
   */
  private CompletionStage<NodeConnection> verify(NodeConnection node) {
    return node.info()
        .thenApply(info -> {
          ServerInfo serverInfo = ServerInfo.parse(info);
          List<String> warnings =
              serverCheck.forServer(node.server()).check(serverInfo, node.usesSingleSocket());
          node.markVerified(serverInfo, warnings, context.time().nanos());
          return node;
        })
        .thenCompose(this::loadScripts)
        .whenComplete((verified, failure) -> {
          if (failure != null) {
            node.fail(failure);
          }
        });
  }

  private CompletionStage<NodeConnection> loadScripts(NodeConnection node) {
    List<CompletableFuture<String>> loads = new ArrayList<>();
    // Redlock and the -plain schemes store each lock as one key, and have their own scripts.
    boolean singleKeyLayout = options.topology() == RedisOptions.Topology.INDEPENDENT;
    for (Script script : singleKeyLayout ? Script.PLAIN : Script.NATIVE) {
      loads.add(node.loadScript(script.variant(node.usesShardedPubSub())));
    }
    return CompletableFuture.allOf(loads.toArray(CompletableFuture<?>[]::new))
        .handle((loaded, failure) -> {
          if (failure != null && node.failureCause() != null) {
            throw new CompletionException(failure);
          }
          return node;
        });
  }

  /** Returns the client for auxiliary connections, such as those to sentinels. */
  RedisClient resp2Client() {
    return resp2Client;
  }

  Dialer dialer() {
    return dialer;
  }

  /** Releases threads, sockets and timers. */
  CompletionStage<Void> close() {
    dialer.close();
    return CompletableFuture.allOf(shutdown(resp3Client), shutdown(resp2Client))
        .exceptionally(failure -> null)
        .thenCompose(closed -> shutdownResources());
  }

  private CompletableFuture<Void> shutdownResources() {
    return toFuture(() -> resources.shutdown(0, SHUTDOWN_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS))
        .thenCompose(
            terminated -> toFuture(() -> driver.shutdownEventLoops(SHUTDOWN_TIMEOUT_MILLIS)));
  }

  private static CompletableFuture<Void> toFuture(Supplier<Future<?>> shutdown) {
    CompletableFuture<Void> terminated = new CompletableFuture<>();
    Future<?> _ =
        NettyThreadLocals.removeAfter(shutdown)
            .addListener(result -> {
              if (!result.isSuccess()) {
                LOGGER.log(Level.DEBUG, "Shutting down failed", result.cause());
              }
              terminated.complete(null);
            });
    return terminated;
  }

  private static CompletableFuture<Void> shutdown(RedisClient client) {
    return client.shutdownAsync(0, SHUTDOWN_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }
}
