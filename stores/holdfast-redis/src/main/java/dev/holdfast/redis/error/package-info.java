/** Failures of Redis calls, and their translation to public exceptions. */
@NullMarked
package dev.holdfast.redis.error;

import org.jspecify.annotations.NullMarked;
