/** Detects a crash of Redis, and waits for the grace period in which holders reclaim leases. */
@NullMarked
package dev.holdfast.redis.grace;

import org.jspecify.annotations.NullMarked;
