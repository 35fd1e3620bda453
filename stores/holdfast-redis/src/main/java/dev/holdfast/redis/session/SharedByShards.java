package dev.holdfast.redis.session;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.grace.PauseMeter;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * What the shards of a store have in common.
 *
 * @param beginPauses makes every shard begin the grace period that is due there, if any
 * @param confirmPrimary succeeds if a connection's server was the primary after its last write
 */
public record SharedByShards(
    OutOfMemoryRetry outOfMemoryRetry,
    PauseMeter pauseMeter,
    Runnable beginPauses,
    Function<ShardConnection, CompletionStage<Void>> confirmPrimary) {}
