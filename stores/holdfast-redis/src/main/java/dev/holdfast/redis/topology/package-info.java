/**
 * Locates the primary of each shard: a fixed server, through Sentinel, or in a Cluster. Internal.
 */
@NullMarked
package dev.holdfast.redis.topology;

import org.jspecify.annotations.NullMarked;
