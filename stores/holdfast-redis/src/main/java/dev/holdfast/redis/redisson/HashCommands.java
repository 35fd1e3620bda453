package dev.holdfast.redis.redisson;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.redis.connection.KeyRouter;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.script.HashScripts;
import dev.holdfast.redis.script.HashScripts.ExpireReply;
import dev.holdfast.redis.script.HashScripts.Expiry;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.RevokeAnswer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The commands on the Redis hashes in which Redisson stores its {@code RLock}s. With {@code
 * layout=redisson}, a holder has both that hash and the <i>native</i> lock, which is stored in
 * Holdfast's own layout. A <i>sequence</i> is the number that identifies one native grant.
 *
 * <p>Thread-safe; stages complete on network threads.
 */
public final class HashCommands {

  private final KeyRouter router;
  private final RedisOptions options;
  private final RedisErrors errors;

  /** Does not connect or send anything. */
  public HashCommands(KeyRouter router, RedisOptions options, RedisErrors errors) {
    this.router = router;
    this.options = options;
    this.errors = errors;
  }

  /**
   * The result of an attempt to acquire a hash.
   *
   * @param connection the connection that replied
   * @param holderRemaining the other holder's remaining time; empty if the hash was acquired
   */
  record Attempt(ShardConnection connection, Optional<Duration> holderRemaining) {}

  /**
   * The channel on which Redisson publishes a lock's releases. Redisson wraps the name in a Redis
   * Cluster hash tag unless it contains an opening brace.
   */
  static String channel(String name) {
    return "redisson_lock__channel:" + (name.contains("{") ? name : "{" + name + "}");
  }

  CompletionStage<Attempt> acquire(String name, RequestId id, long sequence, long millis) {
    return call(
        name,
        connection ->
            HashScripts.acquire(connection, name, ownerField(id.value()), sequence, millis)
                .thenCompose(reply -> {
                  if (reply instanceof HashScripts.Busy busy) {
                    return completedFuture(new Attempt(connection, Optional.of(busy.remaining())));
                  }
                  if (reply instanceof HashScripts.NotALock) {
                    throw errors
                        .forServer(connection.server())
                        .refused(
                            "layout=redisson uses the lock's name as a key, and the key '"
                                + name
                                + "' holds data that is not an RLock; choose another lock name",
                            name,
                            null);
                  }
                  return awaitReplication(
                      connection, name, new Attempt(connection, Optional.empty()));
                }));
  }

  /**
   * Sets the expiry; false if the request no longer holds the hash.
   *
   * @param durable whether to wait for {@code minReplicas}
   * @param runner selects one of the connection's runners
   */
  CompletionStage<Boolean> renew(
      String name,
      RequestId id,
      long sequence,
      Expiry expiry,
      boolean durable,
      Function<ShardConnection, ScriptRunner> runner) {
    return call(
        name,
        connection ->
            HashScripts.expire(
                    runner.apply(connection),
                    name,
                    ownerField(id.value()),
                    sequence,
                    expiry,
                    channel(name),
                    connection.usesShardedPubSub())
                .thenCompose(reply ->
                    reply.wasHeld() && durable
                        ? awaitReplication(connection, name, true)
                        : completedFuture(reply.wasHeld())));
  }

  /**
   * Releases a request's hash if it belongs to the native grant with this sequence. A sequence of 0
   * matches any grant.
   */
  CompletionStage<ExpireReply> release(String name, RequestId id, long sequence) {
    return call(
        name,
        connection -> expire(connection, name, ownerField(id.value()), sequence, Expiry.RELEASE));
  }

  /**
   * Applies a revocation of the native lock to the hash: ends the grant's minimum hold, and deletes
   * the hash if the grant is no longer held. Completes with {@code reply}, the result of that
   * revocation.
   */
  public CompletionStage<RevokeAnswer> revoke(String name, long sequence, RevokeAnswer reply) {
    if (sequence == 0) {
      // No grant has this sequence, and the script would treat it as a wildcard.
      return completedFuture(reply);
    }
    boolean stillHeld = reply instanceof RevokeAnswer.Noted;
    Expiry expiry = stillHeld ? Expiry.END_MINIMUM_HOLD : Expiry.DELETE;
    return call(name, connection -> expire(connection, name, ownerField(""), sequence, expiry))
        .thenApply(done -> reply);
  }

  private CompletionStage<ExpireReply> expire(
      ShardConnection connection, String name, String field, long sequence, Expiry expiry) {
    return HashScripts.expire(
        connection, name, field, sequence, expiry, channel(name), connection.usesShardedPubSub());
  }

  CompletionStage<Optional<HashScripts.Owner>> inspect(String name) {
    return call(name, connection -> HashScripts.inspect(connection, name));
  }

  /** Runs a call that needs all primaries. */
  <T> CompletionStage<T> onPrimaries(
      boolean refresh, Function<List<ShardConnection>, CompletionStage<T>> call) {
    return translateErrors(router.allPrimaries(refresh).thenCompose(call), errors, "");
  }

  CompletionStage<ShardConnection> connectionFor(String name) {
    return router.connectionFor(name);
  }

  String address() {
    return options.address();
  }

  RedisErrors errors() {
    return errors;
  }

  /** The hash field that identifies a holder. An empty request id matches any request. */
  private String ownerField(String request) {
    return "holdfast " + options.prefix() + " " + request;
  }

  private <T> CompletionStage<T> awaitReplication(
      ShardConnection connection, String name, T reply) {
    return options.minReplicas() == 0
        ? completedFuture(reply)
        : connection.awaitReplicationOfKey(name).thenApply(confirmed -> reply);
  }

  private <T> CompletionStage<T> call(
      String name, Function<ShardConnection, CompletionStage<T>> call) {
    return translateErrors(connectionFor(name), errors, name)
        .thenCompose(connection ->
            translateErrors(call.apply(connection), errors.forServer(connection.server()), name));
  }

  private static <T> CompletionStage<T> translateErrors(
      CompletionStage<T> call, RedisErrors errors, String name) {
    return call.exceptionally(failure -> {
      throw errors.translate(failure, name);
    });
  }
}
