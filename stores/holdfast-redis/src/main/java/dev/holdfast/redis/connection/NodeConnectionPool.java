package dev.holdfast.redis.connection;

import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.topology.Switchover;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.store.support.Futures;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The physical connections of a store: one per server, however many shards (partitions of the
 * store) are on that server. Thread-safe.
 */
final class NodeConnectionPool {

  private final NodeConnector connector;
  private final Switchover switchover;
  private final Map<Endpoint, CompletableFuture<NodeConnection>> connectionsByServer =
      new ConcurrentHashMap<>();

  NodeConnectionPool(NodeConnector connector, Switchover switchover) {
    this.connector = connector;
    this.switchover = switchover;
  }

  /** Creates a shard connection to a server, connecting to the server if necessary. */
  CompletionStage<ShardConnection> openShardConnection(
      Endpoint server,
      long epoch,
      ShardConnection.Listener listener,
      ShardConnection.RedirectHandler redirectHandler) {
    return getOrConnect(server)
        .thenCompose(node -> {
          ShardConnection connection =
              ShardConnection.attach(node, epoch, listener, redirectHandler, switchover);
          // If the node connection has just closed, the retry opens a new one.
          return connection != null
              ? CompletableFuture.completedFuture(connection)
              : openShardConnection(server, epoch, listener, redirectHandler);
        });
  }

  /**
   * Attaches a shard connection to an additional server, such as the target of an {@code ASK}
   * redirect, connecting to that server if necessary.
   */
  CompletionStage<NodeConnection> attach(Endpoint server, ShardConnection connection) {
    return getOrConnect(server)
        .thenCompose(node ->
            node.attach(connection)
                ? CompletableFuture.completedFuture(node)
                : attach(server, connection));
  }

  /** Returns the open or pending connection to a server, or starts a new one. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private CompletableFuture<NodeConnection> getOrConnect(Endpoint server) {
    CompletableFuture<NodeConnection> candidate = new CompletableFuture<>();
    CompletableFuture<NodeConnection> current =
        connectionsByServer.compute(
            server, (key, before) -> before != null && isUsable(before) ? before : candidate);
    if (current == candidate) {
      connector
          .connect(server)
          .whenComplete((node, failure) -> {
            if (failure != null) {
              connectionsByServer.remove(server, candidate);
              candidate.completeExceptionally(failure);
            } else {
              CompletableFuture<Boolean> _ =
                  node.closed().thenApply(end -> connectionsByServer.remove(server, candidate));
              candidate.complete(node);
            }
          });
    }
    return current;
  }

  private static boolean isUsable(CompletableFuture<NodeConnection> node) {
    return !node.isDone() || (!node.isCompletedExceptionally() && Futures.resultOf(node).isOpen());
  }

  /** Closes all node connections; completes when their sockets have closed. */
  CompletionStage<Void> close() {
    ConnectionDownException cause = new ConnectionDownException("the client is closed");
    return CompletableFuture.allOf(
        connectionsByServer.values().stream()
            .filter(node -> node.isDone() && !node.isCompletedExceptionally())
            .map(Futures::resultOf)
            .map(node -> {
              node.fail(cause);
              return node.closed();
            })
            .toArray(CompletableFuture<?>[]::new));
  }
}
