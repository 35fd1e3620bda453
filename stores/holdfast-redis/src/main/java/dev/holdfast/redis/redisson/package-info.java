/**
 * {@code layout=redisson}: a holder has both Holdfast's own (native) lock and the Redis hash of
 * Redisson's {@code RLock}, so that the two libraries exclude each other. Not part of the API; see
 * docs/protocol/redisson.md.
 */
@NullMarked
package dev.holdfast.redis.redisson;

import org.jspecify.annotations.NullMarked;
