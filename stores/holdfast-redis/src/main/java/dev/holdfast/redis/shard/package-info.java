/** Shards, which open sessions and own their connection. */
@NullMarked
package dev.holdfast.redis.shard;

import org.jspecify.annotations.NullMarked;
