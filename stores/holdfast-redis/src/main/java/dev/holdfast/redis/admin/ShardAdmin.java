package dev.holdfast.redis.admin;

import dev.holdfast.LockView;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.script.AdminScripts;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Inspects, lists and revokes the locks of one shard (a partition of the store). These operations
 * need no session. Thread-safe.
 */
public final class ShardAdmin {

  final ShardKeys keys;
  final RedisErrors errors;
  final StoreContext context;
  private final ShardSweeper sweeper;
  private final Supplier<CompletionStage<ShardConnection>> currentConnection;

  public ShardAdmin(
      ShardKeys keys,
      RedisErrors errors,
      StoreContext context,
      ShardSweeper sweeper,
      Supplier<CompletionStage<ShardConnection>> currentConnection) {
    this.keys = keys;
    this.errors = errors;
    this.context = context;
    this.sweeper = sweeper;
    this.currentConnection = currentConnection;
  }

  public CompletionStage<LockView> inspect(ResourceId resource) {
    return currentConnection
        .get()
        .thenCompose(connection -> new InspectOperation(this, connection, resource).readAll());
  }

  public CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    return currentConnection
        .get()
        .thenCompose(connection -> new InspectOperation(this, connection, resource).readHead());
  }

  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return currentConnection
        .get()
        .thenCompose(connection ->
            Futures.mapFailure(
                AdminScripts.readPermits(connection, keys.lock(semaphore)),
                cause -> errors.forServer(connection.server()).translate(cause, semaphore.name())));
  }

  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return currentConnection
        .get()
        .thenCompose(connection -> new ListOperation(this, connection, pattern).readPage(cursor));
  }

  public CompletionStage<List<String>> readActivity(int limit) {
    return currentConnection
        .get()
        .thenCompose(connection ->
            Futures.mapFailure(
                AdminScripts.readActivity(connection, keys, limit),
                cause -> errors.forServer(connection.server()).translate(cause, "")));
  }

  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    return currentConnection
        .get()
        .thenCompose(connection ->
            new RevokeOperation(this, connection, resource).run(sequence, token, force));
  }

  /** Removes the keys of dead sessions if this shard is on the named server. */
  public CompletionStage<Void> reclaimMemory(String server) {
    return currentConnection
        .get()
        .thenCompose(connection ->
            connection.serverName().equals(server)
                ? sweeper.reclaimMemory(connection)
                : CompletableFuture.completedFuture(null));
  }
}
