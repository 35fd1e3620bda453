package dev.holdfast.redis.connection;

import java.util.List;
import java.util.concurrent.CompletionStage;

/** Finds the link for a key or channel that belongs to no shard. Thread-safe. */
public interface KeyRouter {

  /** The link to the primary that serves a key or channel. */
  CompletionStage<Link> link(String key);

  /** One link to each primary, in the order of their slots; optionally by a fresh slot map. */
  CompletionStage<List<Link>> all(boolean refresh);

  /** Outside of a Cluster, the only shard's link serves every key. */
  static KeyRouter single(LinkKeeper keeper) {
    return new KeyRouter() {
      @Override
      public CompletionStage<Link> link(String key) {
        return keeper.firstLink();
      }

      @Override
      public CompletionStage<List<Link>> all(boolean refresh) {
        return keeper.firstLink().thenApply(List::of);
      }
    };
  }
}
