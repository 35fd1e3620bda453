package dev.holdfast.redis.doctor;

import dev.holdfast.redis.connection.ShardReconnector;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.layout.ShardKeys;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.async.RedisAsyncCommands;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Deletes the keys that remain after {@code holdfast doctor} has tested a temporary lock. Runs on
 * network threads.
 */
final class DoctorCleanup {

  /**
   * Deletes nothing if another client has opened a session. KEYS[1] is the session table, whose
   * field {@code #} is the counter behind fencing tokens. A deleted counter restarts from the
   * server's clock in microseconds. To keep tokens increasing, the script deletes it only if the
   * clock is already ahead of it.
   */
  private static final String DELETE_IF_IDLE =
      """
      for _, field in ipairs(redis.call('HRANDFIELD', KEYS[1], 2)) do
        if field ~= '#' then return 0 end
      end
      local time = redis.call('TIME')
      local last = tonumber(redis.call('HGET', KEYS[1], '#') or 0)
      if last >= time[1] * 1000000 + time[2] then return 0 end
      return redis.call('DEL', unpack(KEYS))
      """;

  private final ShardReconnector reconnector;
  private final RedisErrors errors;

  DoctorCleanup(ShardReconnector reconnector, RedisErrors errors) {
    this.reconnector = reconnector;
    this.errors = errors;
  }

  /**
   * Returns the cleanup action, which does nothing if the shard was already in use when this method
   * was called.
   */
  CompletionStage<Supplier<CompletionStage<Void>>> prepareIfShardUnused(ShardKeys shard) {
    String[] keys = shard.withRoster(new String[] {shard.sessions(), shard.layout()});
    return call(commands -> commands.exists(shard.sessions(), shard.layout()))
        .thenApply(existing ->
            () -> existing == 0 ? deleteIfIdle(keys) : CompletableFuture.completedFuture(null));
  }

  private CompletionStage<Void> deleteIfIdle(String[] keys) {
    return call(commands -> commands.eval(DELETE_IF_IDLE, ScriptOutputType.INTEGER, keys))
        .thenRun(() -> {});
  }

  CompletionStage<Void> delete(String key) {
    return call(commands -> commands.del(key)).thenRun(() -> {});
  }

  private CompletionStage<Long> call(
      Function<RedisAsyncCommands<String, String>, RedisFuture<Long>> command) {
    return reconnector
        .awaitConnection()
        .thenCompose(connection ->
            connection
                .node()
                .call(command)
                .exceptionallyCompose(failure ->
                    CompletableFuture.failedFuture(
                        errors.forServer(connection.server()).translate(failure, ""))));
  }
}
