/**
 * Reattaches sessions after a reconnect, and restores their requests after a failover or server
 * restart. Internal.
 */
@NullMarked
package dev.holdfast.redis.recovery;

import org.jspecify.annotations.NullMarked;
