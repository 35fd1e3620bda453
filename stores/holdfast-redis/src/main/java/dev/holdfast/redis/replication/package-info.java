/** Waits for replicas to confirm writes. */
@NullMarked
package dev.holdfast.redis.replication;

import org.jspecify.annotations.NullMarked;
