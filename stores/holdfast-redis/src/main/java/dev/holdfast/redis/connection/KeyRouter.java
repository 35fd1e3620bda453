package dev.holdfast.redis.connection;

import java.util.List;
import java.util.concurrent.CompletionStage;

/** Finds the connection for a key or channel that belongs to no shard. Thread-safe. */
public interface KeyRouter {

  /** Returns the connection to the primary that serves a key or channel. */
  CompletionStage<ShardConnection> connectionFor(String key);

  /**
   * Returns a connection to each primary, in slot order, optionally refreshing the slot map first.
   */
  CompletionStage<List<ShardConnection>> allPrimaries(boolean refresh);

  /** Outside a Cluster, the only shard's connection serves every key. */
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
