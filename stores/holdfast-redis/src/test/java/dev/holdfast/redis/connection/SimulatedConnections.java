package dev.holdfast.redis.connection;

import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.replication.ReplicaWaitConnection;
import dev.holdfast.redis.replication.ReplicationWaiter;
import dev.holdfast.redis.server.ServerCheck;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.redis.simulation.PrivateFields;
import dev.holdfast.redis.simulation.Route;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.StoreContext;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Replaces a store's sockets and handshake with a simulated network, in which a {@link Route} is
 * the path to one server. All higher layers run the production code.
 */
public final class SimulatedConnections
    implements ShardReconnector.ConnectionSource, ShardConnection.RedirectHandler {

  private final RedisOptions options;
  private final StoreContext context;
  private final Endpoint server;
  private final Route route;
  private final ServerCheck serverCheck;

  private SimulatedConnections(
      ConnectionManager manager, StoreContext context, Endpoint server, Route route) {
    this.options = manager.options();
    this.context = context;
    this.serverCheck = new ServerCheck(options, manager.errors());
    this.server = server;
    this.route = route;
  }

  /** Call before the store connects, with a route for each server of its address. */
  public static void install(LockStore store, StoreContext context, List<Route> routes, long seed) {
    var manager = (ConnectionManager) PrivateFields.get(store, "connectionManager");
    List<ShardReconnector> reconnectors = manager.reconnectors();
    for (int i = 0; i < reconnectors.size(); i++) {
      // The shards of a Cluster share its servers.
      int index = i % routes.size();
      Endpoint server = manager.options().endpoints().get(index);
      PrivateFields.set(
          reconnectors.get(i),
          "source",
          new SimulatedConnections(manager, context, server, routes.get(index)));
      ((Random) PrivateFields.get(reconnectors.get(i), "random")).setSeed(seed + i);
    }
  }

  /** Keeps the socket open after this shard has left it, as other shards of a Cluster do. */
  public static void attachAnotherShard(ShardConnection connection) {
    var idle =
        new ShardConnection.Listener() {
          @Override
          public void onMessage(String channel, String message) {}

          @Override
          public void onDisconnected(ShardConnection other) {}
        };
    var redirects = (SimulatedConnections) PrivateFields.get(connection, "redirectHandler");
    Objects.requireNonNull(ShardConnection.attach(connection.node(), 1, idle, redirects));
  }

  /** Acts as if a sentinel had announced a failover of the connection's server. */
  public static void suspend(ShardConnection connection) {
    PrivateFields.set(
        PrivateFields.get(connection.gate(), "switchover"),
        "suspended",
        List.of(connection.server()));
  }

  /** Acts as if the sentinel had aborted that failover. */
  public static void resume(ShardConnection connection) {
    PrivateFields.set(PrivateFields.get(connection.gate(), "switchover"), "suspended", List.of());
    connection.gate().drain();
  }

  @Override
  public CompletionStage<ShardConnection> connection(
      long epoch, ShardConnection.Listener listener) {
    return route
        .connect()
        .thenApply(connection -> {
          NodeConnection node =
              new NodeConnection(server, connection, connection, context, options.timeout());
          ServerInfo info = ServerInfo.parse(route.info());
          node.markVerified(
              info,
              info.evictionPolicy().isEmpty() ? List.of() : serverCheck.check(info, true),
              context.time().nanos());
          if (options.minReplicas() > 0) {
            node.setReplicationWaiter(
                new ReplicationWaiter(
                    options, context.time(), () -> openReplicaWaitConnection(node)));
          }
          node.start();
          return Objects.requireNonNull(ShardConnection.attach(node, epoch, listener, this));
        });
  }

  private CompletionStage<ReplicaWaitConnection> openReplicaWaitConnection(NodeConnection node) {
    var replyTimeout = options.timeout().plus(options.minReplicasTimeout());
    return route
        .connect()
        .thenCompose(connection ->
            new ReplicaWaitConnection(connection, context, replyTimeout, false, node::fail)
                .verifyIdentity(node.serverIdentity()));
  }

  @Override
  public void onMoved(Endpoint target) {
    // The route decides where the next connection leads.
  }

  @Override
  public CompletionStage<NodeConnection> attachToNode(
      Endpoint target, ShardConnection shardConnection) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("Slot migrations are not simulated"));
  }
}
