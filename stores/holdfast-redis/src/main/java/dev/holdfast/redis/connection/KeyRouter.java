package dev.holdfast.redis.connection;

import java.util.List;
import java.util.concurrent.CompletionStage;

/** Finds the link for a key or channel that belongs to no shard. Thread-safe. */
public interface KeyRouter {

  /** The link to the primary that serves a key or channel. */
  CompletionStage<ShardConnection> connectionFor(String key);

  /** One link to each primary, in the order of their slots; optionally by a fresh slot map. */
  CompletionStage<List<ShardConnection>> allPrimaries(boolean refresh);

  /** Outside of a Cluster, the only shard's link serves every key. */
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
