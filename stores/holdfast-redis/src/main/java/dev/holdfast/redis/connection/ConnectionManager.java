package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.OneShotQueries;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.redis.topology.ClusterPrimaryLocator;
import dev.holdfast.redis.topology.PrimaryConfirmation;
import dev.holdfast.redis.topology.PrimaryLocator;
import dev.holdfast.redis.topology.SentinelPrimaryLocator;
import dev.holdfast.redis.topology.SentinelQuorumQuery;
import dev.holdfast.redis.topology.SentinelWitnesses;
import dev.holdfast.redis.topology.Switchover;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Owns all connections of a store: one physical {@link NodeConnection} per server, and one logical
 * {@link ShardConnection} per shard (a partition of the lock names), which is multiplexed over the
 * connection to the shard's primary.
 */
public final class ConnectionManager {

  private final RedisOptions options;
  private final StoreContext context;
  private final RedisErrors errors;
  private final NodeConnector connector;
  private final NodeConnectionPool nodePool;
  private final PrimaryLocator locator;
  private final Switchover switchover;
  private final ServerWarnings warnings = new ServerWarnings();
  private final List<ShardReconnector> reconnectors = new CopyOnWriteArrayList<>();

  /** Sets up the driver. Does not connect. */
  public ConnectionManager(RedisOptions options, StoreContext context, RedisErrors errors) {
    this.options = options;
    this.context = context;
    this.errors = errors;
    this.connector = new NodeConnector(options, context, errors);
    this.switchover =
        new Switchover(context.time(), () -> reconnectors.forEach(ShardReconnector::resume));
    this.nodePool = new NodeConnectionPool(connector, switchover);
    this.locator =
        switch (options.topology()) {
          case SENTINEL -> sentinelLocator();
          case CLUSTER ->
              new ClusterPrimaryLocator(oneShotQueries(), errors, context, options.endpoints());
          case SINGLE -> PrimaryLocator.fixed(options.endpoints().get(0));
          case INDEPENDENT -> PrimaryLocator.fixedPerShard(options.endpoints());
        };
  }

  public RedisOptions options() {
    return options;
  }

  public StoreContext context() {
    return context;
  }

  public RedisErrors errors() {
    return errors;
  }

  public Switchover switchover() {
    return switchover;
  }

  /** Returns a runner for queries to any server, each over a separate connection. */
  public OneShotQueries oneShotQueries() {
    return new OneShotQueries(
        connector.resp2Client(), connector.dialer(), context.timeouts(), options.timeout());
  }

  private PrimaryLocator sentinelLocator() {
    SentinelQuorumQuery query = new SentinelQuorumQuery(oneShotQueries(), errors, options);
    return new SentinelPrimaryLocator(
        query,
        new PrimaryConfirmation(new SentinelWitnesses(query, options.endpoints()), errors, context),
        connector.resp2Client(),
        connector.dialer(),
        options,
        context.scheduler(),
        switchover,
        isFormer -> reconnectors.forEach(reconnector -> reconnector.disconnectIf(isFormer)));
  }

  /**
   * Adds a shard. To be called before connecting.
   *
   * @param slot the Cluster slot of its keys
   * @param layoutKey the key that stores the version of the data format
   * @param layoutVersion the format version that this client supports
   */
  public ShardReconnector addShard(
      int shard,
      int slot,
      String layoutKey,
      String layoutVersion,
      ShardReconnector.Listener listener) {
    locator.registerShard(shard, slot);
    ShardConnection.RedirectHandler redirectHandler = new ShardRedirectHandler(shard);
    ShardReconnector reconnector =
        new ShardReconnector(
            (epoch, events) ->
                new ConnectAttempt(locator, shard, context, errors)
                    .start(
                        options.connectTimeout(),
                        connector.dialer().warmedUp(),
                        server ->
                            nodePool
                                .openShardConnection(server, epoch, events, redirectHandler)
                                .thenCompose(connection ->
                                    verifyShard(connection, layoutKey, layoutVersion)))
                    .thenApply(connection -> {
                      warnings.update(shard, connection.node().warnings());
                      return connection;
                    }),
            context,
            options.timeout(),
            options.topology() == RedisOptions.Topology.INDEPENDENT
                ? errors.forServer(options.endpoints().get(shard))
                : errors,
            listener);
    reconnectors.add(reconnector);
    return reconnector;
  }

  private CompletionStage<ShardConnection> verifyShard(
      ShardConnection connection, String layoutKey, String layoutVersion) {
    // Only sessions need the server's clock, and Redlock and plain locks have no stored sessions.
    CompletionStage<Void> timePermissionCheck =
        options.topology() == RedisOptions.Topology.INDEPENDENT
            ? CompletableFuture.completedFuture(null)
            : ScriptPermissionProbe.requireTimePermission(connection.node(), layoutKey, errors);
    return connection
        .readProbeKey(layoutKey)
        .thenApply((@Nullable String layout) -> {
          if (layout != null && !layout.equals(layoutVersion)) {
            throw errors.layoutMismatch(layoutKey, layout, layoutVersion);
          }
          return connection;
        })
        .thenCombine(timePermissionCheck, (verified, allowed) -> verified)
        .whenComplete((verified, failure) -> {
          if (failure != null) {
            connection.fail(failure);
          }
        });
  }

  /**
   * Returns a router for keys outside Holdfast's shards, such as Redisson's lock hashes. Must be
   * called after all shards are added.
   */
  public KeyRouter router() {
    return locator instanceof ClusterPrimaryLocator cluster
        ? new ClusterRouter(cluster, nodePool)
        : KeyRouter.single(reconnectors.get(0));
  }

  /** See {@link PrimaryLocator#confirm}. */
  public CompletionStage<Void> confirmPrimary(ShardConnection connection, Duration patience) {
    NodeConnection node = connection.node();
    return locator.confirm(
        node.server(),
        () -> node.call(commands -> commands.info("replication")).thenApply(ServerInfo::parse),
        patience);
  }

  /** Unsafe settings of the servers in use, as of the last connection to each. */
  public List<String> warnings() {
    return warnings.current();
  }

  /** Returns the reconnector of each shard, by shard number. */
  public List<ShardReconnector> reconnectors() {
    return List.copyOf(reconnectors);
  }

  /** Handles the Cluster redirects of one shard. */
  private final class ShardRedirectHandler implements ShardConnection.RedirectHandler {

    private final int shard;

    private ShardRedirectHandler(int shard) {
      this.shard = shard;
    }

    @Override
    public void onMoved(Endpoint server) {
      locator.onMoved(shard, server);
    }

    @Override
    public CompletionStage<NodeConnection> attachToNode(
        Endpoint server, ShardConnection connection) {
      return nodePool.attach(server, connection);
    }
  }

  /**
   * Closes all connections and the driver.
   *
   * @return a stage that completes when all resources are released
   */
  public CompletionStage<Void> close() {
    reconnectors.forEach(ShardReconnector::close);
    return CompletableFuture.allOf(
            locator.close().toCompletableFuture(), nodePool.close().toCompletableFuture())
        .thenCompose(closed -> connector.close());
  }
}
