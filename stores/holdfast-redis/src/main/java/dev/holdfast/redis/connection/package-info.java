/**
 * Connections to Redis servers. Each shard has one connection at a time, identified by its epoch
 * and multiplexed over a connection to the shard's primary. A failed connection is replaced, never
 * reopened, so no command is resent implicitly. Internal.
 */
@NullMarked
package dev.holdfast.redis.connection;

import org.jspecify.annotations.NullMarked;
