/** Reattaches sessions after a reconnect, and recovers their state after a failover. */
@NullMarked
package dev.holdfast.redis.recovery;

import org.jspecify.annotations.NullMarked;
