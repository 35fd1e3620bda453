package dev.holdfast.redis.topology;

import dev.holdfast.spi.Endpoint;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Tells where the primary of a shard is. */
public interface PrimaryLocator {

  /** A shard is to be found by its slot. Called before anything is asked. */
  default void registerShard(int shard, int slot) {}

  /** Asks anew, for one attempt to connect. */
  CompletionStage<Endpoint> locate(int shard);

  /** Asks anew while an attempt lasts. */
  default CompletionStage<Endpoint> recheck(int shard) {
    return locate(shard);
  }

  /** Whether it can ever be another one. */
  boolean canFailOver();

  /** The former primary has named another one. */
  default void onMoved(int shard, Endpoint server) {}

  /** Asks nobody any more; completes when all is freed. */
  CompletionStage<Void> close();

  /** A single server, which is always the same. */
  static PrimaryLocator fixed(Endpoint server) {
    return fixedPerShard(List.of(server));
  }

  /** A server for each shard, which is always the same. */
  static PrimaryLocator fixedPerShard(List<Endpoint> servers) {
    return new PrimaryLocator() {
      @Override
      public CompletionStage<Endpoint> locate(int shard) {
        return CompletableFuture.completedFuture(servers.get(shard));
      }

      @Override
      public boolean canFailOver() {
        return false;
      }

      @Override
      public CompletionStage<Void> close() {
        return CompletableFuture.completedFuture(null);
      }
    };
  }
}
