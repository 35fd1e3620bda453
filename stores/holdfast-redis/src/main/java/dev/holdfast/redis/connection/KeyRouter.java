package dev.holdfast.redis.connection;

import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Finds the connection for a key or channel that may be in any Cluster slot, such as a Redisson
 * lock's hash. Holdfast's own keys need no router, because each shard has a fixed slot.
 * Thread-safe.
 */
public interface KeyRouter {

  /** Returns the connection to the primary that serves a key or channel. */
  CompletionStage<ShardConnection> connectionFor(String key);

  /**
   * Returns a connection to each primary, in slot order, optionally refreshing the slot map first.
   */
  CompletionStage<List<ShardConnection>> allPrimaries(boolean refresh);

  /** Returns a router for a store outside a Cluster, where one connection serves every key. */
  static KeyRouter single(ShardReconnector reconnector) {
    return new KeyRouter() {
      @Override
      public CompletionStage<ShardConnection> connectionFor(String key) {
        return reconnector.awaitConnection();
      }

      @Override
      public CompletionStage<List<ShardConnection>> allPrimaries(boolean refresh) {
        return reconnector.awaitConnection().thenApply(List::of);
      }
    };
  }
}
