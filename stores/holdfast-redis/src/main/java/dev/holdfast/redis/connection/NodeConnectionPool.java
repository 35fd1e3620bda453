package dev.holdfast.redis.connection;

import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.spi.Endpoint;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** The wires of a store, one for each server that it uses, however many shards the server keeps. */
final class NodeConnectionPool {

  private final NodeConnector connector;
  private final Map<Endpoint, CompletableFuture<NodeConnection>> nodes = new ConcurrentHashMap<>();

  NodeConnectionPool(NodeConnector connector) {
    this.connector = connector;
  }

  /** Makes a link over the wire to a server, which is made if there is none. */
  CompletionStage<ShardConnection> openShardConnection(
      Endpoint server,
      long epoch,
      ShardConnection.Listener listener,
      ShardConnection.RedirectHandler redirectHandler) {
    return getOrConnect(server)
        .thenCompose(
            node -> {
              ShardConnection connection =
                  ShardConnection.attach(node, epoch, listener, redirectHandler);
              // One that has ended in this very moment is not given out again.
              return connection != null
                  ? CompletableFuture.completedFuture(connection)
                  : openShardConnection(server, epoch, listener, redirectHandler);
            });
  }

  /** Lets a link use the wire to another server too, which is made if there is none. */
  CompletionStage<NodeConnection> attach(Endpoint server, ShardConnection connection) {
    return getOrConnect(server)
        .thenCompose(
            node ->
                node.attach(connection)
                    ? CompletableFuture.completedFuture(node)
                    : attach(server, connection));
  }

  /** The wire to a server: one that is up, that is being made, or a fresh one. */
  private CompletableFuture<NodeConnection> getOrConnect(Endpoint server) {
    CompletableFuture<NodeConnection> candidate = new CompletableFuture<>();
    CompletableFuture<NodeConnection> current =
        nodes.compute(
            server, (key, before) -> before != null && isUsable(before) ? before : candidate);
    if (current == candidate) {
      connector
          .connect(server)
          .whenComplete(
              (node, failure) -> {
                if (failure != null) {
                  nodes.remove(server, candidate);
                  candidate.completeExceptionally(failure);
                } else {
                  CompletableFuture<Boolean> unused =
                      node.closed().thenApply(end -> nodes.remove(server, candidate));
                  candidate.complete(node);
                }
              });
    }
    return current;
  }

  private static boolean isUsable(CompletableFuture<NodeConnection> node) {
    return !node.isDone() || (!node.isCompletedExceptionally() && node.join().isOpen());
  }

  /** Ends all wires; completes when their connections are closed. */
  CompletionStage<Void> close() {
    ConnectionDownException cause = new ConnectionDownException("the client is closed");
    return CompletableFuture.allOf(
        nodes.values().stream()
            .filter(node -> node.isDone() && !node.isCompletedExceptionally())
            .map(CompletableFuture::join)
            .map(
                node -> {
                  node.fail(cause);
                  return node.closed();
                })
            .toArray(CompletableFuture<?>[]::new));
  }
}
