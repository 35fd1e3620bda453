package dev.holdfast.redis.session;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.grace.PauseMeter;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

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
    BiFunction<ShardConnection, Duration, CompletionStage<Void>> confirmPrimary) {}
