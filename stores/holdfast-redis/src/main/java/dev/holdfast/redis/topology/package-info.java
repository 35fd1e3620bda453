/** Finds the primary of each shard: single server, Sentinel or Cluster. */
@NullMarked
package dev.holdfast.redis.topology;

import org.jspecify.annotations.NullMarked;
