/**
 * {@code layout=redisson}: a grant is the native lock plus the hash of Redisson's {@code RLock}.
 * Not part of the API; see docs/protocol/redisson.md.
 */
@NullMarked
package dev.holdfast.redis.redisson;

import org.jspecify.annotations.NullMarked;
