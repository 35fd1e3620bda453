/** Shards, which open sessions and route connection events and messages to them. Internal. */
@NullMarked
package dev.holdfast.redis.shard;

import org.jspecify.annotations.NullMarked;
