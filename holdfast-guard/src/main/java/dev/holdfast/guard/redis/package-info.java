/**
 * A guard for values in Redis that works with any Redis client: {@link
 * dev.holdfast.guard.redis.RedisGuard}.
 */
@NullMarked
package dev.holdfast.guard.redis;

import org.jspecify.annotations.NullMarked;
