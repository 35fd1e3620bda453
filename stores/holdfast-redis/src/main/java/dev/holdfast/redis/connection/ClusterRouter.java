package dev.holdfast.redis.connection;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.topology.ClusterPrimaryLocator;
import dev.holdfast.redis.topology.SlotMap;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.store.support.Futures;
import io.lettuce.core.cluster.SlotHash;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Routes keys to Cluster primaries by their slot, over the same node connections that the shards
 * use. It connects on demand. The slot map is cached until a connection fails or a {@code MOVED}
 * redirect arrives; callers then retry.
 *
 * <p>Called on any thread. A race can leave an outdated map, which costs one more failed call.
 */
final class ClusterRouter implements KeyRouter {

  private final ClusterPrimaryLocator locator;
  private final NodeConnectionPool nodePool;
  private final Map<Endpoint, ShardConnection> connections = new ConcurrentHashMap<>();
  private final ConnectionListener listener = new ConnectionListener();
  private volatile @Nullable SlotMap cachedSlotMap;

  ClusterRouter(ClusterPrimaryLocator locator, NodeConnectionPool nodePool) {
    this.locator = locator;
    this.nodePool = nodePool;
  }

  private static int slot(String key) {
    return SlotHash.getSlot(key.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public CompletionStage<ShardConnection> connectionFor(String key) {
    int slot = slot(key);
    return slotMap(false)
        .thenCompose(map ->
            map.primary(slot)
                .map(this::connectionTo)
                .orElseGet(
                    () -> failedFuture(new ConnectionDownException("no server has slot " + slot))))
        .whenComplete((connection, failure) -> {
          if (failure != null) {
            cachedSlotMap = null;
          }
        });
  }

  @Override
  public CompletionStage<List<ShardConnection>> allPrimaries(boolean refresh) {
    return slotMap(refresh)
        .thenCompose(map -> {
          List<CompletableFuture<ShardConnection>> pending =
              map.ranges().stream()
                  .sorted(Comparator.comparingInt(SlotMap.Range::first))
                  .map(SlotMap.Range::primary)
                  .distinct()
                  .map(server -> connectionTo(server).toCompletableFuture())
                  .toList();
          return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
              .thenApply(done -> pending.stream().map(Futures::resultOf).toList());
        });
  }

  private CompletionStage<SlotMap> slotMap(boolean refresh) {
    SlotMap cachedMap = cachedSlotMap;
    if (cachedMap != null && !refresh) {
      return completedFuture(cachedMap);
    }
    return locator
        .fetchSlotMap()
        .thenApply(map -> {
          cachedSlotMap = map;
          return map;
        });
  }

  private CompletionStage<ShardConnection> connectionTo(Endpoint server) {
    ShardConnection current = connections.get(server);
    if (current != null && !current.isDown()) {
      return completedFuture(current);
    }
    return nodePool
        .openShardConnection(server, /* epoch= */ 0, listener, listener)
        .thenApply(created -> {
          ShardConnection kept =
              connections.merge(
                  server, created, (first, second) -> first.isDown() ? second : first);
          if (kept != created) {
            created.fail(new ConnectionDownException("another connection was established first"));
          }
          return kept;
        });
  }

  private final class ConnectionListener
      implements ShardConnection.Listener, ShardConnection.RedirectHandler {
    @Override
    public void onMessage(String channel, String message) {
      // Messages on these connections are delivered only to the callbacks of
      // ShardSubscriptions.watch.
    }

    @Override
    public void onDisconnected(ShardConnection connection) {
      if (connections.remove(connection.server(), connection)) {
        cachedSlotMap = null;
      }
    }

    @Override
    public void onMoved(Endpoint server) {
      cachedSlotMap = null;
    }

    @Override
    public CompletionStage<NodeConnection> attachToNode(
        Endpoint server, ShardConnection connection) {
      return nodePool.attach(server, connection);
    }
  }
}
