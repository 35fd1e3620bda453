package dev.holdfast.redis.session;

import dev.holdfast.redis.grace.MissingOptionWarning;
import dev.holdfast.redis.grace.PauseMeter;

/**
 * What the shards of a store have in common.
 *
 * @param beginPauses makes every shard begin the grace period that is due there, if any
 */
public record SharedByShards(
    OutOfMemoryRetry outOfMemoryRetry,
    PauseMeter pauseMeter,
    MissingOptionWarning missingOption,
    Runnable beginPauses) {}
