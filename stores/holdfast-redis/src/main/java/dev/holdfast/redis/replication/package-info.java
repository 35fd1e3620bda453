/** Waits, with {@code WAIT} on a separate connection, for replicas to confirm writes. Internal. */
@NullMarked
package dev.holdfast.redis.replication;

import org.jspecify.annotations.NullMarked;
