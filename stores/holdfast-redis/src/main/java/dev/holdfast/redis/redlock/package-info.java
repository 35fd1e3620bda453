/**
 * Locks in the standard format, {@code SET name value NX PX ttl}, on one Redis server or on several
 * independent ones (Redlock). Programs in other languages can share them.
 */
@NullMarked
package dev.holdfast.redis.redlock;

import org.jspecify.annotations.NullMarked;
