package dev.holdfast.redis.topology;

import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.Endpoint;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Finds the server that is currently the primary of a shard. */
public interface PrimaryLocator {

  /** Registers a shard's Cluster slot. Called before any lookup. */
  default void registerShard(int shard, int slot) {}

  /** Locates the primary for a new connection attempt. */
  CompletionStage<Endpoint> locate(int shard);

  /** Locates the primary again while an attempt is in progress. */
  default CompletionStage<Endpoint> recheck(int shard) {
    return locate(shard);
  }

  /**
   * Succeeds if the server was still the primary after its last write, or if only the server itself
   * can tell.
   *
   * @param replication reads the server's {@code INFO replication}
   * @param patience how long the caller can wait for a cheaper proof
   */
  default CompletionStage<Void> confirm(
      Endpoint server, Supplier<CompletionStage<ServerInfo>> replication, Duration patience) {
    return CompletableFuture.completedFuture(null);
  }

  /** Whether the primary can change. */
  boolean canFailOver();

  /** Records the target of a {@code MOVED} redirect. */
  default void onMoved(int shard, Endpoint server) {}

  /** Stops all lookups; completes when their resources are released. */
  CompletionStage<Void> close();

  /** Returns a locator for a single server. */
  static PrimaryLocator fixed(Endpoint server) {
    return fixedPerShard(List.of(server));
  }

  /** Returns a locator with one fixed server for each shard. */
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
